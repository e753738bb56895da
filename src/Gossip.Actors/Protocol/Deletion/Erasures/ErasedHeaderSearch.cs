using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Turns statements about entries that are deleted here into tombstones. Each new peer is asked
/// once for their headers; a peer that has such a header also has the payloads to erase.
/// </summary>
internal sealed class ErasedHeaderSearch(
    TopicState topic, EntryValidator rules, RepeatedRequests requests)
{
    /// <summary>The number of these requests, which no other pull reaches.</summary>
    public const long Request = EntryRefetch.Request - 1;

    /// <summary>The slots of the request that is open, and those that follow it.</summary>
    private readonly Dictionary<Link, ReadOnlyMemory<Dot>> _open = [];

    public void Start(Link link, Outbox outbox)
    {
        if (!_open.ContainsKey(link))
        {
            Ask(
                link,
                topic.Erasures.SlotsWithoutHeader.OrderBy(dot => (dot.Log, dot.Seq)).ToArray(),
                outbox);
        }
    }

    public void Stop(Link link)
    {
        _open.Remove(link);
        requests.Close(link, Request);
    }

    public void Take(Link link, ImmutableArray<SignedHeader> headers, Outbox outbox)
    {
        if (!_open.Remove(link, out var slots))
        {
            return;
        }

        requests.Close(link, Request);
        foreach (var header in headers.DistinctBy(header => header.Id))
        {
            if (topic.Erasures.WaitingFor(header) is { } erasure
                && new Entry(header, erasure.ToForm()) is var tombstone
                && rules.RefusalOf(tombstone, isTombstone: true) is null && rules.IsSigned(header))
            {
                topic.Erasures.Take(link, tombstone);
            }
        }

        // The page may have been full, so the search continues after its last header.
        var asked = FirstOf(slots);
        var last = headers.IsEmpty ? -1 : Array.IndexOf(asked, headers[^1].Header.Dot);
        Ask(link, slots[(last < 0 ? asked.Length : last + 1)..], outbox);
    }

    private static Dot[] FirstOf(ReadOnlyMemory<Dot> slots) =>
        slots[..Math.Min(slots.Length, WireLimits.TombstonesMax)].ToArray();

    private void Ask(Link link, ReadOnlyMemory<Dot> slots, Outbox outbox)
    {
        if (!slots.IsEmpty)
        {
            _open[link] = slots;
            var wants = FirstOf(slots).GroupBy(dot => dot.Log, dot => dot.Seq)
                .Select(log => WantedEntries.HeadersOf(log.Key, [.. log]));
            requests.Send(link, new(topic.Id, Request, [.. wants]), outbox);
        }
    }
}
