using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Admits what was read from the tables of old seats to a shared store, with the same checks as for
/// a peer.
/// </summary>
internal sealed class ImportIngest(TopicState topic, EntryIngest ingest, EntryValidator rules)
{
    public void Handle(Imported read, ClockReading now, Outbox outbox)
    {
        var wanted = read.Entries.RemoveAll(old => IsCovered(old.Entry.Dot));
        var before = topic.Next.Entries.Count;
        ingest.Take(default, [.. wanted.Select(old => old.Entry)], read.Proofs, bytes: 0, outbox);
        KeepAges(wanted, topic.Next.EntriesFrom(before), now);
        GiveUp(read.Deleted);
        foreach (var tombstone in read.Tombstones.Where(Counts))
        {
            topic.Erasures.Take(default, tombstone);
        }

        topic.Next.Skips.Add(read.Call);
    }

    private bool IsCovered(Dot dot) => topic.Logs.TryGetValue(dot.Log, out var log)
        && (log.Holds(dot.Seq) || dot.Seq < log.Floor || dot.Seq >= log.End);

    private bool Counts(Entry tombstone) =>
        Erasure.Of(tombstone) is { } erasure && topic.Erasures.Counts(erasure)
        && rules.RefusalOf(tombstone, isTombstone: true) is null && rules.IsSigned(tombstone);

    private void KeepAges(
        ImmutableArray<(Entry Entry, EntryAge Age)> read, Entry[] admitted, ClockReading now)
    {
        Dictionary<Dot, EntryAge> ages = [];
        EntryAge.AddRounded(ages, read.Select(old => (old.Entry.Dot, old.Age)));
        foreach (var entry in admitted)
        {
            (topic.Next.Ages ??= [])[entry.Dot] = (ages[entry.Dot], now.UnixMilliseconds);
        }
    }

    /// <summary>An entry of a gap that was given up is still accepted if it arrives later.
    /// </summary>
    private void GiveUp(ImmutableArray<DeletedSlots> deleted)
    {
        ingest.Expect([.. deleted.Select(slots => slots.Head).OfType<SignedHeader>()]);
        (LogId, IntervalSet)[] unserved =
        [
            .. from slots in deleted
               where topic.Logs.ContainsKey(slots.Log)
               group slots.Slots by slots.Log into log
               let all = log.Aggregate((one, other) => one.Union(other))
               let gaps = topic.Logs[log.Key].Gaps
                   .Where(gap => IntervalSet.Of(gap).Except(all).IsEmpty)
               where gaps.Any()
               select (log.Key, IntervalSet.Of(gaps)),
        ];
        topic.Next.AddMissed(LogTruncation.Lose(topic, unserved));
    }
}

/// <summary>Gives a topic what old seats have. It is answered when that is durable.</summary>
internal sealed record Imported(TopicId Topic, CallId Call) : Signal.Called(Topic, Call)
{
    public ImmutableArray<(Entry Entry, EntryAge Age)> Entries { get; init; } = [];

    public ImmutableArray<ClosureProof> Proofs { get; init; } = [];

    /// <summary>Is sent only after the entries of all seats.</summary>
    public ImmutableArray<DeletedSlots> Deleted { get; init; } = [];

    public ImmutableArray<Entry> Tombstones { get; init; } = [];
}

/// <summary>The slots of a log that an old seat has deleted or given up.</summary>
/// <param name="Log">The log.</param>
/// <param name="Slots">The slots.</param>
/// <param name="Head">The log's last header, if the seat has none of its entries.</param>
internal sealed record DeletedSlots(LogId Log, IntervalSet Slots, SignedHeader? Head);
