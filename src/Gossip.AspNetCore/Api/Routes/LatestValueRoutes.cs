using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that read, write and watch the values of a latest-value topic.</summary>
internal sealed class LatestValueRoutes(
    LatestTopicRoutes topics, GossipOptions options, ServerSentEventWriter pump)
{
    private const string Values = "/topics/{name}/latest/values";
    private const string Value = Values + "/{key}";
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    /// <summary>A page ends once it has this much, so that large values need little memory.
    /// </summary>
    private const int PageBytes = 1024 * 1024;

    private static readonly string[] WriteParameters =
    [
        PublishQuery.Acks, PublishQuery.AcksTimeout, PublishQuery.MessageId, PublishQuery.Subject,
        PublishQuery.PartitionKey, PublishQuery.Version,
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Values, Json(ListAsync))
            .ReadsQuery("prefix", "after-key", "limit", "wait")
            .Needs(Scope.Read);
        routes.MapPost(Values, WriteBatchAsync)
            .ReadsBody()
            .ReadsQuery(PublishQuery.Acks, PublishQuery.AcksTimeout)
            .Needs(Scope.Publish);
        routes.MapGet(Value, Json(GetAsync)).ReadsQuery("wait").Needs(Scope.Read);
        routes.MapPut(Value, PutAsync)
            .ReadsBody()
            .ReadsQuery([.. WriteParameters, PublishQuery.TimeToLive])
            .Needs(Scope.Publish);
        routes.MapDelete(Value, DeleteAsync).ReadsQuery(WriteParameters).Needs(Scope.Publish);
        routes.MapGet("/topics/{name}/latest/watch", WatchAsync)
            .ReadsQuery("prefix", "wait", "ready")
            .Needs(Scope.Read);
    }

    private async Task<LatestValueShape> GetAsync(HttpContext context)
    {
        var values = await OpenForReadingAsync(context);
        var key = RequestParameters.LastSegment(context);
        return await values.GetAsync(key, context.RequestAborted) is { } value
            ? LatestValueShape.Of(value)
            : throw ApiException.Missing(
                "latest-key-unknown", $"Topic '{values.Topic}' has no value for the key '{key}'.");
    }

    private async Task<LatestPageShape> ListAsync(HttpContext context)
    {
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var values = await OpenForReadingAsync(context);
        var found = await values.ListAsync(
            PrefixOf(context), context.Request.Query["after-key"], limit + 1,
            context.RequestAborted);
        var page = new List<LatestValueShape>();
        var bytes = 0;
        foreach (var value in found)
        {
            if (page.Count == limit || bytes >= PageBytes)
            {
                return new([.. page], page[^1].Key);
            }

            page.Add(LatestValueShape.Of(value));
            bytes += value.Value.Length + value.Headers.Sum(h => h.Key.Length + h.Value.Length);
        }

        return new([.. page], null);
    }

    private async Task WatchAsync(HttpContext context)
    {
        var marksReady = RequestParameters.Flag(context, "ready");
        var values = await OpenForReadingAsync(context);
        await pump.RunAsync(
            context, "the current values, then their changes",
            stop => marksReady
                ? values.WatchBatchesAsync(PrefixOf(context), stop).SelectMany(EventsOf)
                : values.WatchAsync(PrefixOf(context), stop).Select(EventOf),
            text => text);
    }

    private static string EventOf(LatestChange<ReadOnlyMemory<byte>> change) =>
        $"event: change\ndata: {ApiJson.Text(LatestChangeShape.Of(change))}\n\n";

    private static IEnumerable<string> EventsOf(
        IReadOnlyList<LatestChange<ReadOnlyMemory<byte>>> batch, int number) => number > 0
        ? batch.Select(EventOf)
        : batch.Select(EventOf)
            .Append($"event: ready\ndata: {ApiJson.Text(new LatestReadyShape(batch.Count))}\n\n");

    private async Task PutAsync(HttpContext context)
    {
        var body = await PublishBody.ReadOneAsync(context.Request, options, context.RequestAborted);
        var message = OutgoingMessage.Of(body.Data) with { Headers = body.Headers.ToDictionary() };
        await StoreAsync(context, message, LatestWrite.Put);
    }

    private Task DeleteAsync(HttpContext context) =>
        StoreAsync(context, OutgoingMessage.Of(ReadOnlyMemory<byte>.Empty), LatestWrite.Delete);

    private async Task StoreAsync(
        HttpContext context, OutgoingMessage message,
        Func<string, OutgoingMessage, LatestWrite> createWrite)
    {
        var key = RequestParameters.LastSegment(context);
        var how = PublishQuery.Read(context.Request.Query);
        var write = createWrite(key, message with { MessageId = how.MessageId }) with
        {
            Version = ParseVersion(context.Request.Query[PublishQuery.Version]),
        };
        await StoreAsync(context, [write], how with { MessageId = null }, receipts => receipts[0]);
    }

    private async Task WriteBatchAsync(HttpContext context)
    {
        var how = PublishQuery.Read(context.Request.Query);
        var lines = await PublishBody.ReadBatchAsync(context.Request, context.RequestAborted);
        await StoreAsync(
            context, [.. lines.Select(WriteOf)], how, all => new LatestReceiptsShape(all));
    }

    private static LatestWrite WriteOf(Payload line, int index)
    {
        var key = line.HeaderOf(LatestHeaders.Key) ?? throw ApiException.Invalid("body-invalid",
            $"Message {index + 1} of the batch lacks the header {LatestHeaders.Key}. Nothing was "
            + "written.");
        var message = OutgoingMessage.Of(line.Data) with { Headers = line.Headers.ToDictionary() };
        var write = line.HeaderOf(LatestHeaders.Deleted) switch
        {
            null => LatestWrite.Put(key, message),
            "true" => LatestWrite.Delete(key, message),
            _ => throw ApiException.Invalid("body-invalid",
                $"In message {index + 1} of the batch, the header {LatestHeaders.Deleted} must be "
                + "true or absent. Nothing was written."),
        };
        return write with { Version = ParseVersion(line.HeaderOf(LatestHeaders.Version)) };
    }

    private async Task StoreAsync<TAnswer>(
        HttpContext context, LatestWrite[] writes, PublishOptions how,
        Func<LatestReceiptShape[], TAnswer> answer)
    {
        var values = await topics.OpenAsync(context);
        try
        {
            // Not cancelled with the request: a disconnect must not leave the commit undecided.
            var receipts = await values.WriteAsync(writes, how, CancellationToken.None);
            var shapes = writes.Zip(receipts, (write, receipt) => new LatestReceiptShape(
                write.Key!, receipt.Id, [.. receipt.Holders], receipt.IsSuperseded));
            await WriteAsync(context, StatusCodes.Status200OK, answer([.. shapes]));
        }
        catch (AcknowledgementException missing)
        {
            await WriteAsync(
                context, StatusCodes.Status504GatewayTimeout,
                ResponseMapper.Shape(missing, how.Acks));
        }
    }

    private async Task<ILatestValues<ReadOnlyMemory<byte>>> OpenForReadingAsync(HttpContext context)
    {
        var insists = RequestParameters.Flag(context, "wait");
        var values = await topics.OpenAsync(
            context,
            context.Request.Query.ContainsKey("wait") ? new() { WaitForCatchUp = insists } : null);
        return !insists || await values.WaitForCatchUpAsync(context.RequestAborted)
            ? values
            : throw new GossipException(
                GossipErrorCodes.NotCaughtUp,
                $"This node lacks entries of '{values.Topic}', so its values may be outdated. "
                + "Try again later, or read with wait=false.");
    }

    private static string PrefixOf(HttpContext context) =>
        (string?)context.Request.Query["prefix"] ?? "";

    private static long? ParseVersion(string? text) =>
        text is null ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : throw ApiException.Invalid("latest-version-invalid",
                $"The version must be a time in Unix microseconds, not '{text}'.");
}
