using System.Collections.Concurrent;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Stores what replaced records have to add to their sessions, for the clients' next connections.
/// A client can have had a connection on each side of a partition. Thread-safe.
/// </summary>
internal sealed class SalvagedRecords(
    ListenerContext context, SessionStore store, ExchangeStore exchanges)
{
    private readonly ConcurrentDictionary<(ClientKey, long Connection), Unsaved> _unsaved = new();

    public void Add(SessionRecord loser, SessionRecord winner)
    {
        if (SessionFork.Salvage(loser, winner) is { } salvaged
            && loser.CanResumeAt(context.ExpiredBy))
        {
            var found = new Unsaved(salvaged, winner.Version);
            _unsaved.AddOrUpdate(
                (loser.Client, loser.Connection), found,
                (_, other) => other.Record.Version > salvaged.Version ? other : found);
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
        var salvaged = _unsaved.GetValueOrDefault((record.Client, record.Connection))?.Record
            ?? await store.FindSalvagedAsync(record.Client, stop).ConfigureAwait(false);
        return salvaged?.IsOfSameConnection(record) == true
            ? (amendment with { Base = 0 }).ApplyTo(salvaged)
            : record;
    }

    public async Task SaveAsync(CancellationToken stop)
    {
        var pending = _unsaved.ToArray();
        List<SessionRecord> changed = [];
        foreach (var found in pending.GroupBy(pair => pair.Value.Record.Client, pair => pair.Value))
        {
            var stored = await store.FindSalvagedAsync(found.Key, stop).ConfigureAwait(false);
            var records = found.Select(each => each.Record).Prepend(stored).OfType<SessionRecord>()
                .OrderBy(record => record.Version).ToList();
            var united = records[0];
            foreach (var record in records.Skip(1))
            {
                united = await UniteAsync(united, record, stop).ConfigureAwait(false);
            }

            if (stored is null)
            {
                var winner = found.Max(each => each.WinnerVersion);
                united = await RaiseAboveDeletionAsync(united, winner, stop).ConfigureAwait(false);
            }

            if (!ReferenceEquals(united, stored))
            {
                changed.Add(united);
            }
        }

        if (changed.Count > 0)
        {
            await store.SaveSalvagedAsync(changed, stop).ConfigureAwait(false);
        }

        Array.ForEach(pending, pair => _unsaved.TryRemove(pair));
    }

    private async Task<SessionRecord> UniteAsync(
        SessionRecord earlier, SessionRecord later, CancellationToken stop)
    {
        if (SessionFork.Unite(earlier, later) is not { } united)
        {
            return later;
        }

        // The record gives up its corrections if they do not fit, and keeps the subscriptions.
        if (!store.Measure(united with { Corrections = [] }).Fits)
        {
            context.Reports.ReportRefusal(
                later.Client, Reason.QuotaExceeded,
                "Its subscriptions at several unreachable nodes do not fit into one record.");
            return later;
        }

        var cursor = await exchanges.IntersectAsync(earlier.Cursor, later.Cursor, stop)
            .ConfigureAwait(false);
        return united with { Cursor = cursor };
    }

    /// <summary>
    /// The session may have taken over a later record from another side of the partition, whose
    /// deletion must not hide this one. A deletion above the winner has ended the whole session.
    /// </summary>
    private async Task<SessionRecord> RaiseAboveDeletionAsync(
        SessionRecord record, long winner, CancellationToken stop) =>
        record.Fork is not null
        && await store.FindSalvagedVersionAsync(record.Client, stop).ConfigureAwait(false)
            is { } deleted
        && deleted > record.Version && deleted < winner && !record.IsContinuedAt(deleted)
            ? SessionFork.DateAfter(record, deleted)
            : record;

    private sealed record Unsaved(SessionRecord Record, long WinnerVersion);
}
