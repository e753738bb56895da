using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Reads the payloads of a publish request. With <c>application/x-ndjson</c> each line is one:
/// <c>{"data":"text"}</c> or <c>{"base64":"…"}</c>, with optional <c>"headers"</c>. Otherwise the
/// body is one payload, and its Content-Type is kept as its header <c>content-type</c>.
/// </summary>
internal static class PublishBody
{
    public static async Task<ImmutableArray<Payload>> ReadAsync(
        HttpRequest request, GossipOptions options, CancellationToken stop) =>
        IsBatch(request.ContentType)
            ? await ReadBatchAsync(request, stop)
            : [await ReadOneAsync(request, options, stop)];

    /// <summary>Reads the body as a batch, whatever its type.</summary>
    public static async Task<ImmutableArray<Payload>> ReadBatchAsync(
        HttpRequest request, CancellationToken stop)
    {
        var bytesMax = (int)RequestBody.Limit(request);
        var bytes = await ReadBytesAsync(request, bytesMax, isBatch: true, stop);
        return ParseLines(RequestBody.DecodeJson(request, bytes));
    }

    /// <summary>Reads the body as one payload, whatever its type.</summary>
    public static async Task<Payload> ReadOneAsync(
        HttpRequest request, GossipOptions options, CancellationToken stop) => new(
        await ReadBytesAsync(request, options.Sizes.PayloadBytesMax, isBatch: false, stop),
        request.ContentType is { } type ? [KeyValuePair.Create("content-type", type)] : []);

    private static async Task<byte[]> ReadBytesAsync(
        HttpRequest request, int bytesMax, bool isBatch, CancellationToken stop) =>
        request.ContentLength > bytesMax
            ? throw TooLarge(isBatch, bytesMax)
            : await RequestBody.ReadAsync(request, bytesMax, stop)
                ?? throw TooLarge(isBatch, bytesMax);

    private static bool IsBatch(ReadOnlySpan<char> type) =>
        (type.IndexOf(';') is >= 0 and var end ? type[..end] : type).Trim()
        .Equals(ApiNames.BatchType, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses a batch in place: the payloads keep and overwrite these bytes.</summary>
    internal static ImmutableArray<Payload> ParseLines(Memory<byte> bytes)
    {
        var ending = (byte)(bytes.Span.Contains((byte)'\n') ? '\n' : '\r');
        var payloads = ImmutableArray.CreateBuilder<Payload>(Math.Min(
            1 + bytes.Span.Count(ending), ProtocolLimits.PayloadsPerEntryMax + 1));
        var number = 0;
        for (var rest = bytes; !rest.IsEmpty;)
        {
            var end = rest.Span.IndexOf(ending);
            var line = end < 0 ? rest : rest[..end];
            rest = end < 0 ? default : rest[(end + 1)..];
            number++;
            if (line.Span.TrimStart(" \r\t"u8).IsEmpty)
            {
                continue;
            }

            payloads.Add(ParseLine(line, number));
            if (payloads.Count > ProtocolLimits.PayloadsPerEntryMax)
            {
                throw ApiException.TooLarge("payloads-too-many",
                    $"A request can contain at most {ProtocolLimits.PayloadsPerEntryMax} messages. "
                    + "Send the rest in another request.");
            }
        }

        return payloads.Count > 0
            ? payloads.DrainToImmutable()
            : throw ApiException.Invalid("body-invalid",
                "The batch is empty. Send one line for each message: {\"data\":\"text\"} or "
                + "{\"base64\":\"…\"}.");
    }

    private static Payload ParseLine(Memory<byte> line, int number)
    {
        try
        {
            return PublishLine.Read(line);
        }
        catch (FormatException e)
        {
            throw ApiException.Invalid("body-invalid",
                $"Line {number} of the batch is invalid: {RequestBody.Shorten(e.Message)}. No "
                + "message of the batch was published.");
        }
    }

    private static ApiException TooLarge(bool isBatch, long bytesMax) => isBatch
        ? ApiException.TooLarge("body-too-large",
            $"A batch can have at most {bytesMax} bytes. Split it into several requests.")
        : ApiException.TooLarge("payload-too-large",
            $"A message can have at most {bytesMax} bytes. Store larger content elsewhere and "
            + "publish its hash.");
}
