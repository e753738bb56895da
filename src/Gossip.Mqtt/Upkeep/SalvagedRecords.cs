using System.Collections.Concurrent;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Stores what replaced records have to add to their sessions, for the clients' next connections.
/// A client can have had a connection on each side of a partition. Thread-safe.
/// </summary>
internal sealed class SalvagedRecords(
    ListenerContext context, SessionStore store, ExchangeStore exchanges)
{
    private readonly ConcurrentDictionary<(ClientKey, long Connection), SessionRecord> _unsaved =
        new();

    public void Add(SessionRecord loser, SessionRecord winner)
    {
        if (SessionFork.Salvage(loser, winner) is { } salvaged
            && loser.CanResumeAt(context.ExpiredBy))
        {
            _unsaved.AddOrUpdate(
                (loser.Client, loser.Connection), salvaged,
                (_, other) => other.Version > salvaged.Version ? other : salvaged);
        }
    }

    /// <summary>
    /// Applies a late amendment to its salvaged record. If there is none, the subscriptions of that
    /// record are already in the winner or in a united record.
    /// </summary>
    public async Task<SessionRecord> CompleteAsync(
        SessionAmendment amendment, CancellationToken stop)
    {
        var record = amendment.Record;
        var salvaged = _unsaved.GetValueOrDefault((record.Client, record.Connection))
            ?? await store.FindSalvagedAsync(record.Client, stop).ConfigureAwait(false);
        return salvaged?.IsOfSameConnection(record) == true
            ? (amendment with { Base = 0 }).ApplyTo(salvaged)
            : record;
    }

    public async Task SaveAsync(CancellationToken stop)
    {
        var pending = _unsaved.ToArray();
        List<SessionRecord> changed = [];
        foreach (var records in pending.GroupBy(pair => pair.Value.Client, pair => pair.Value))
        {
            var stored = await store.FindSalvagedAsync(records.Key, stop).ConfigureAwait(false);
            var united = stored;
            foreach (var record in records.OrderBy(record => record.Version))
            {
                united = united is null
                    ? await RaiseAboveDeletionAsync(record, stop).ConfigureAwait(false)
                    : await UniteAsync(record, united, stop).ConfigureAwait(false);
            }

            if (!ReferenceEquals(united, stored))
            {
                changed.Add(united!);
            }
        }

        if (changed.Count > 0)
        {
            await store.SaveSalvagedAsync(changed, stop).ConfigureAwait(false);
        }

        Array.ForEach(pending, pair => _unsaved.TryRemove(pair));
    }

    private async Task<SessionRecord> UniteAsync(
        SessionRecord found, SessionRecord kept, CancellationToken stop)
    {
        var (earlier, later) = kept.Version > found.Version ? (found, kept) : (kept, found);
        if (SessionFork.Unite(earlier, later) is not { } united)
        {
            return later;
        }

        var cursor = await exchanges.IntersectAsync(earlier.Cursor, later.Cursor, stop)
            .ConfigureAwait(false);
        return united with { Cursor = cursor };
    }

    /// <summary>
    /// The session may have taken over a later record from another side of the partition. The
    /// deletion of that one must not hide subscriptions that the session still lacks.
    /// </summary>
    private async Task<SessionRecord> RaiseAboveDeletionAsync(
        SessionRecord record, CancellationToken stop)
    {
        var version =
            await store.FindSalvagedVersionAsync(record.Client, stop).ConfigureAwait(false);
        if (version is not { } deleted || deleted < record.Version || record.IsContinuedAt(deleted))
        {
            return record;
        }

        var current = await store.FindAsync(record.Client, stop).ConfigureAwait(false);
        return current is not null && SessionFork.Salvage(record, current)?.Fork is not null
            ? SessionFork.DateAfter(record, deleted)
            : record;
    }
}
