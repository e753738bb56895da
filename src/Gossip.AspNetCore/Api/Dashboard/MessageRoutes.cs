using System.Globalization;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Routes with which the dashboard browses a topic. Unlike the API's pages of entries, they
/// shorten what they send, and they are private to the page.
/// </summary>
internal sealed class MessageRoutes(GossipNode node)
{
    // A browser shows this much at once without delay. A hex dump takes five characters a byte.
    private const int TextBytesMax = 64 * 1024;
    private const int BinaryBytesMax = 4 * 1024;
    private const int HeadersMax = 100;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/dashboard/topics/{name}/messages", PageAsync)
            .ReadsQuery("before", "from", "time", FilterQuery.Subject)
            .Needs(Scope.Read);
        routes.MapGet("/dashboard/topics/{name}/messages/{at}", DetailAsync).Needs(Scope.Read);
    }

    private static MessagePosition Place(string? text) =>
        text?.Split('.') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && position > 0
            ? new(position, index)
            : throw ApiException.Invalid(
                "position-invalid", $"The position '{text}' is invalid. Use POSITION.INDEX.");

    private static DateTimeOffset Time(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
        && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : throw ApiException.Invalid(
                "query-invalid", "The time must be in the years 1970 to 9999.");

    private async Task PageAsync(HttpContext context)
    {
        var (topic, query) = (RequestParameters.Topic(context), context.Request.Query);
        var stop = context.RequestAborted;
        var browser = new MessageBrowser(
            node.ReaderOf(topic), node.NewestOf(topic), FilterQuery.Read(query)?.ToFilter());
        var page = query.ContainsKey("from") ? await browser.FromAsync(Place(query["from"]), stop)
            : query.ContainsKey("time") ? await AroundAsync(Time(query["time"]))
            : await browser.BeforeAsync(
                query.ContainsKey("before") ? Place(query["before"]) : browser.End, stop);
        await context.Response.WriteAsJsonAsync(
            page, DashboardJson.Shared.MessagePageShape, "application/json", stop);

        // The messages before the time, or the first ones after it if there are none.
        async Task<MessagePageShape> AroundAsync(DateTimeOffset time)
        {
            var offset = await node.OffsetOfAsync(topic, StartAt.Time(time), stop);
            var place = new MessagePosition(offset.Position + 1, offset.Messages);
            var before = await browser.BeforeAsync(place, stop);
            return before is { Messages: [], Older: null }
                ? await browser.FromAsync(place, stop) with { Older = null }
                : before;
        }
    }

    private async Task DetailAsync(HttpContext context)
    {
        var at = Place((string?)context.Request.RouteValues["at"]);
        var entry = await node.ReaderOf(RequestParameters.Topic(context))
            .FindAsync(at.Position, context.RequestAborted);
        if (entry?.PayloadsInPlace.ElementAtOrDefault(at.Index) is not { IsErased: false } payload)
        {
            throw ApiException.Missing("entry-unknown",
                "This node does not have the message. It was erased, withdrawn or deleted.");
        }

        var text = PayloadText.Beginning(payload.Data.Span, TextBytesMax);
        var shown = Math.Min(payload.Data.Length, text is null ? BinaryBytesMax : TextBytesMax);
        var headers = payload.Headers.Take(HeadersMax).Select(header => new[]
        {
            PayloadText.Shorten(header.Key, MessageRows.HeaderLengthMax),
            PayloadText.Shorten(header.Value, MessageRows.HeaderLengthMax),
        });
        await context.Response.WriteAsJsonAsync(
            new MessageDetailShape(
                MessageOrigin.IdOf(entry.Id, at.Index), entry.Header.Time,
                $"{entry.Header.Log.Author}", payload.Data.Length, shown, [.. headers],
                payload.Headers.Length, text,
                text is null ? Convert.ToBase64String(payload.Data.Span[..shown]) : null),
            DashboardJson.Shared.MessageDetailShape, "application/json", context.RequestAborted);
    }
}
