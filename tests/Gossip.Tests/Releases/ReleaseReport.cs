using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Releases;

/// <summary>
/// Describes everything that a node has stored, through its public API. The release writer compiles
/// this file against each release and commits the result, so existing lines must keep their form.
/// </summary>
internal static class ReleaseReport
{
    /// <summary>Describes the store. Call it before actors, which publish, are attached.</summary>
    public static async Task<List<string>> OfStoreAsync(ReleaseNode release)
    {
        var node = release.Node;
        List<string> lines = [$"node {node.Did}"];
        foreach (var topic in (await node.TopicsAsync(default))
            .OrderBy(topic => topic.Name.Value, StringComparer.Ordinal))
        {
            lines.AddRange(Describe(topic));
            lines.AddRange((await node.SubscriptionsAsync(topic.Name, default))
                .Select(s => $"  subscription {s.Name} position={s.Position} lag={s.Lag}"));
            lines.AddRange((await EntriesAsync(node, topic.Name)).SelectMany(Describe));
        }

        lines.AddRange((await node.ClosedLogsAsync(default))
            .Select(closed => $"closed {closed.Topic} {Name(closed.Log)} slot={closed.Slot} "
                + $"disputed={closed.Disputed} proof={closed.Proof?.First.Id}")
            .Order(StringComparer.Ordinal));
        foreach (var peer in node.Peers().Where(peer => peer.Reputation.Blocked is not null))
        {
            var trust = await node.TrustOfAsync(node.Did, Did.Parse(peer.Did!), default);
            lines.Add($"blocked {peer.Did} reason={peer.Reputation.Blocked}");
            lines.Add($"trust {trust.Subject} score={trust.Score} note={trust.Direct?.Note}");
        }

        lines.AddRange((await release.PublishKeyedAsync()).Select(receipt =>
            $"key entry={receipt.Entry} index={receipt.Index} position={receipt.Position}"));
        return lines;
    }

    /// <summary>Describes the attached actors, but not those that run entities.</summary>
    public static List<string> OfActors(ReleaseNode release) =>
    [
        .. release.Node.Actors().Where(actor => actor.Topic.IsPublic).Select(actor =>
            $"actor {actor.Name} {actor.State} position={actor.Position} "
            + $"skipped=[{string.Join(',', actor.Skipped)}] {release.StateOf(actor.Name)}"),
    ];

    /// <summary>Attaches the entities of the topic "ledger", and describes them.</summary>
    public static async Task<List<string>> OfEntitiesAsync(ReleaseNode release)
    {
        if (await release.FindAsync("ledger") is not { Name: var ledger })
        {
            return [];
        }

        var texts = await release.Node.AttachEntitiesAsync(ledger, new KeyValue(), default);
        var counters = await release.Node.AttachEntitiesAsync(ledger, new KeyCounter(), default);
        EntityReport[] reports =
        [
            await texts.InspectAsync("colour", default), await texts.InspectAsync("size", default),
            await counters.InspectAsync("visits", default),
        ];
        return
        [
            .. reports.Select(entity => $"entity {entity.Type}/{entity.Id} {entity.State} "
                + $"changes={entity.Changes} events={entity.EventsDigest} "
                + $"state={entity.StateDigest} failure={entity.Failure}"),
        ];
    }

    public static async Task<List<DeliveredEntry>> EntriesAsync(GossipNode node, TopicName topic)
    {
        List<DeliveredEntry> entries = [];
        while (await node.ReadAsync(topic, entries.LastOrDefault()?.Position ?? 0, 1000, default)
            is { IsEmpty: false } page)
        {
            entries.AddRange(page);
        }

        return entries;
    }

    /// <summary>The hash of the header covers those of its fields that are not listed.</summary>
    public static IEnumerable<string> Describe(DeliveredEntry delivered)
    {
        var (header, signed) = (delivered.Entry.Header, delivered.Entry.SignedHeader);
        yield return $"  entry {delivered.Position} {signed.Id} {Name(header.Log)}#{header.Seq} "
            + $"time={header.Time} erased={delivered.IsErased} late={delivered.IsLate} "
            + $"header={Digest(signed.HeaderBytes)} signature={Digest(signed.Signature)}";
        foreach (var payload in delivered.Payloads)
        {
            var data = payload.Data;
            var isText = data.Length <= 100 && !data.Span.ContainsAnyExceptInRange<byte>(32, 126);
            yield return "    payload "
                + (isText ? $"'{Encoding.ASCII.GetString(data.Span)}'" : Digest(data))
                + string.Concat(payload.Headers.Select(pair => $" {pair.Key}={pair.Value}"));
        }
    }

    private static IEnumerable<string> Describe(TopicStatus topic)
    {
        var figures = topic.Statistics;
        yield return $"topic {topic.Name} id={topic.Id.Hash} root={topic.Root} "
            + $"position={topic.Position}";
        yield return $"  statistics entries={figures.Entries} payloads={figures.Payloads} "
            + $"bytes={figures.Bytes} logs={figures.Logs} oldest={figures.Oldest} "
            + $"newest={figures.Newest}";
        foreach (var row in topic.Rows)
        {
            yield return $"  log {Name(row.Log)} floor={row.Holdings.Floor} "
                + $"head={row.Holdings.Head} delivered={topic.Clock.Get(row.Log)} "
                + $"closed={row.ClosedAt} digest={row.Digest:x32}";
        }

        if (topic.Policy is { Terms: { } terms } policy)
        {
            yield return $"  policy owner={policy.Owner} kind={terms.Kind} keep={terms.Keep} "
                + $"keep-bytes={terms.KeepBytes} writes={policy.MayWrite} "
                + $"governs={policy.MayGovern} problem={policy.Problem}";
            foreach (var member in policy.Members)
            {
                yield return $"  member {member.Did} {member.Right} "
                    + $"entries-max={member.EntriesMax}";
            }
        }
    }

    private static string Name(LogId log) => $"{log.Author.Tail}/{log.Incarnation:x}";

    private static string Digest(ReadOnlyMemory<byte> bytes) =>
        $"{bytes.Length}:{Convert.ToHexStringLower(SHA256.HashData(bytes.Span))[..16]}";
}
