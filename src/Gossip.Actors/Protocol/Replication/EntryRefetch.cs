using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Fetches entries again that are held, but damaged on disk: each time from the next peer. Holdings
/// and delivery do not change, since the copy takes the place of the original.
/// </summary>
internal sealed class EntryRefetch(TopicState topic, EntryValidator rules)
{
    /// <summary>The number of these requests, which no other pull reaches.</summary>
    public const long Request = long.MaxValue;

    private HashSet<Dot> _wanted = [];
    private int _turn;

    public void Ask(ImmutableArray<Dot> damaged, IReadOnlyCollection<Link> peers, Outbox outbox)
    {
        _wanted = [.. damaged];
        var wants = damaged.GroupBy(dot => dot.Log, dot => new SeqRange(dot.Seq, dot.Seq))
            .Select(log => WantedEntries.EntriesOf(log.Key, IntervalSet.Of(log)));
        if (peers.Count > 0)
        {
            _turn = (_turn + 1) % peers.Count;
            outbox.Send(
                peers.ElementAt(_turn),
                new GossipMessage.PullRequest(topic.Id, Request, [.. wants]));
        }
    }

    /// <summary>Takes an answer; each copy is checked like a new entry.</summary>
    public void Take(ImmutableArray<Entry> copies, Outbox outbox)
    {
        foreach (var copy in copies.Where(copy => _wanted.Contains(copy.Dot)))
        {
            if (rules.RefusalOf(copy) is null && rules.IsSigned(copy)
                && (Erasure.Of(copy) is not { } erasure || topic.Policy.Allows(erasure)))
            {
                _wanted.Remove(copy.Dot);
                outbox.Add(new Effect.RestoreEntry(topic.Erasures.Apply(copy)));
            }
        }
    }
}
