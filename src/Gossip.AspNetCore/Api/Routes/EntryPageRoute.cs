using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Messaging.Reading.Selection;
using Gossip.Actors.Messaging.Reading.Start;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Reads a page of a topic's entries, forward from a start or back from the end.</summary>
internal sealed class EntryPageRoute(GossipNode node)
{
    private const int PageDefault = 100;

    // Entries may be large: a page stays well below what a caller must buffer.
    private const int PageMax = 1000;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/topics/{name}/entries", JsonAnswer.Json(ReadAsync))
            .ReadsQuery([.. StartQuery.Names, .. FilterQuery.Names, "before", "limit"])
            .Needs(Scope.Read);

    /// <summary>
    /// A filter applies to the entries that were read, so a request does a limited amount of work.
    /// An entry that reports missed ones stays, even without payloads.
    /// </summary>
    private static PageShape Shape(IncomingEntry[] entries, long after, ReadPolicy policy) => new(
        [
            .. entries
                .Select(entry => ResponseMapper.Shape(
                    entry.Delivered, entry.Payloads, policy.Filter is null ? null : entry.Includes))
                .Where(entry => policy.Filter is null || entry.Payloads.Length > 0
                    || entry.Missed is not null),
        ],
        entries is [.., var last] ? last.Position : after);

    private static PageShape Shape(
        IEnumerable<DeliveredEntry> entries, long after, ReadPolicy policy) =>
        Shape([.. entries.Select(new MessageSelection(policy).Select)], after, policy);

    private async Task<PageShape> ReadAsync(HttpContext context)
    {
        var (query, stop) = (context.Request.Query, context.RequestAborted);
        var (topic, start) = (RequestParameters.Topic(context), new StartQuery(query));
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        var policy = ReadPolicy.Entries with { Filter = FilterQuery.Read(query)?.ToFilter() };
        var before = RequestParameters.After(query["before"]);
        if (start.Last(PageMax) is { } last)
        {
            return await ReadBackAsync(
                topic, before?.Position, query.ContainsKey("limit") ? Math.Min(last, limit) : last,
                policy, start.UsesCursors, stop);
        }

        if (before is not null)
        {
            throw ApiException.Invalid(
                "query-invalid", "The parameter before needs last, the number of entries.");
        }

        if (start.IsPlain)
        {
            var after = (RequestParameters.After(query["after"]) ?? ReadPosition.Start).After;
            return Shape(await node.ReadAsync(topic, after, limit, stop), after, policy);
        }

        var found = await node.Incoming.FindStartAsync(topic, start.Start(node.Time), stop);
        var session = await node.Incoming.OpenAsync(topic, found, policy, null, stop);
        var entries = await session.ReadPageAsync(limit, stop);
        return Shape(entries, session.Position, policy) with
        {
            Cursor = start.UsesCursors ? session.Cursor : null,
        };
    }

    private async Task<PageShape> ReadBackAsync(
        TopicName topic, long? before, int count, ReadPolicy policy, bool usesCursors,
        CancellationToken stop)
    {
        var end = Math.Clamp((before ?? long.MaxValue) - 1, 0, node.NewestOf(topic));
        var page = Shape(
            await node.ReaderOf(topic).ReadBeforeAsync(end + 1, count, stop), end, policy);
        if (!usesCursors)
        {
            return page;
        }

        var next = new ReadStart(new MessageOffset(page.Next, 0));
        var session = await node.Incoming.OpenAsync(topic, next, policy, null, stop);
        return page with { Cursor = session.Cursor };
    }
}
