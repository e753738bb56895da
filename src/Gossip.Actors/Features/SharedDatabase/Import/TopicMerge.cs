using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Postgres;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Gives a running topic the entries, closures and erasures that only old seats have. They pass its
/// state machine, so instances that do this at the same time store each of them once.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="turns">The connection.</param>
/// <param name="calls">Reaches the topic.</param>
/// <param name="holders">The topic in the old seats.</param>
/// <param name="topic">The number of the topic in the shared store.</param>
internal sealed class TopicMerge(
    NodeContext node, SharedSession<ImportSession> turns, MachineCalls calls,
    IReadOnlyList<OldTopic> holders, long topic)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Delivery continues after the last page, in commits of its own.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private TopicRef Ref => holders[0].Ref;

    /// <summary>Returns how much of what each seat had at the beginning is still missing.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    public async Task<long[]> RunAsync(CancellationToken stop)
    {
        var seats = await CompareAsync(stop).ConfigureAwait(false);
        if (seats.TrueForAll(seat => seat.Count == 0))
        {
            return new long[seats.Count];
        }

        // A seat that has missed an erasure must not bring the payloads back, even for a moment.
        var erased = seats.SelectMany(seat => seat.Tombstones).DistinctBy(entry => entry.Id)
            .ToDictionary(entry => entry.Id);
        await TellAsync(
                read => read with { Proofs = [.. seats.SelectMany(seat => seat.Proofs)] }, stop)
            .ConfigureAwait(false);

        // The seat with the oldest entries comes first, so that the order stays that of time.
        foreach (var seat in seats.OrderBy(seat => seat.FirstTime))
        {
            await MergeEntriesAsync(seat, erased, stop).ConfigureAwait(false);
        }

        var deleted = await ReadAsync(
                session => seats.SelectMany(seat => seat.ReadDeleted(session)).ToList(), stop)
            .ConfigureAwait(false);
        await TellAsync(read => read with { Deleted = [.. deleted] }, stop).ConfigureAwait(false);
        foreach (var some in erased.Values.Chunk(node.Options.Sizes.PageEntriesMax))
        {
            await TellAsync(read => read with { Tombstones = [.. some] }, stop)
                .ConfigureAwait(false);
        }

        return await WaitForDeliveryAsync(seats, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Counts the entries that all seats had deleted as deleted here too. Otherwise a replay of the
    /// rest could replace a state that includes them.
    /// </summary>
    public Task CountDeletedAsync(CancellationToken stop) => turns.RunAsync(
        () =>
        {
            var session = turns.Session;
            var hasDeleted = holders.Any(old => session.Scalar(
                $"SELECT 1 FROM {old.Prefix}topics WHERE number = {old.Number} AND forgotten > 0")
                is not null);
            if (hasDeleted)
            {
                var count = StoredLog.ReadAll(session, "", topic).Values.Sum(log => log.Gone.Slots);
                session.Transact(() =>
                {
                    session.LimitIdleTime();
                    session.Lock(SharedLock.Append, topic);
                    session.Run(
                        "UPDATE topics SET forgotten = ?2 WHERE number = ?1 AND forgotten < ?2",
                        topic, count);
                });
            }

            return hasDeleted;
        },
        stop);

    private Task<List<OldEntries>> CompareAsync(CancellationToken stop) => ReadAsync(
        session => holders.Select(old => new OldEntries(session, old, topic)).ToList(), stop);

    private async Task MergeEntriesAsync(
        OldEntries seat, Dictionary<EntryId, Entry> erased, CancellationToken stop)
    {
        var sizes = node.Options.Sizes;
        var rows = await ReadAsync(seat.ListMissing, stop).ConfigureAwait(false);
        var progress = new ImportProgress(node, Ref.Name);
        for (var done = 0; done < rows.Count;)
        {
            long[] numbers =
            [
                .. rows.Skip(done).Page(row => row.Size, sizes.PageEntriesMax, sizes.PageBytesMax)
                    .Select(row => row.Number),
            ];
            var page = await ReadAsync(session => seat.Read(session, numbers), stop)
                .ConfigureAwait(false);
            page = page.ConvertAll(
                old => (erased.GetValueOrDefault(old.Entry.Id, old.Entry), old.Age));
            await TellAsync(read => read with { Entries = [.. page] }, stop).ConfigureAwait(false);
            done += numbers.Length;
            progress.Add(numbers.Length);
        }

        progress.End();
    }

    private async Task<long[]> WaitForDeliveryAsync(List<OldEntries> seats, CancellationToken stop)
    {
        var (least, deadline) = (long.MaxValue, TimeSpan.Zero);
        while (true)
        {
            // The answer comes after the commit that is running.
            await TellAsync(read => read, stop).ConfigureAwait(false);
            var missing = await ReadAsync(
                    session => seats.Select(seat => seat.CountMissing(session)).ToArray(), stop)
                .ConfigureAwait(false);
            if (missing.Sum() < least)
            {
                (least, deadline) = (missing.Sum(), node.Now.Elapsed + Patience);
            }

            if (least == 0 || node.Now.Elapsed > deadline)
            {
                return missing;
            }

            await Task.Delay(CheckInterval, node.Time, stop).ConfigureAwait(false);
        }
    }

    private Task<T> ReadAsync<T>(Func<SqlSession, T> read, CancellationToken stop) =>
        turns.RunAsync(() => turns.Session.InSnapshot(() => read(turns.Session)), stop);

    private Task<ImmutableArray<Receipt>> TellAsync(
        Func<Imported, Imported> with, CancellationToken stop) => calls
        .CallAsync<ImmutableArray<Receipt>>(
            new MachineId.Topic(Ref.Id), call => with(new(Ref.Id, call)))
        .WaitAsync(stop);
}
