using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Publishes delayed wills, and ends the connections of listeners that have fallen silent.
/// </summary>
internal sealed class SessionSettler(
    ListenerContext context, SessionStore store, WillPublisher wills, SessionDirectory directory,
    ClientRegistry clients, ListenerSilence silence, SessionGate gate, IrreversibleSteps steps)
{
    /// <summary>So many sessions share their writes to disk.</summary>
    private const int Concurrency = 256;

    /// <summary>The stored heartbeat is renewed long before it expires.</summary>
    private static readonly TimeSpan HeartbeatPauseMax = TimeSpan.FromHours(1);

    private (TopicPlace? Live, long At) _heartbeat;

    /// <summary>When each will was first seen whose connection has ended in the future.</summary>
    private Dictionary<(long Listener, long Connection), long> _misdated = [];

    /// <summary>A listener without clients writes nothing.</summary>
    /// <param name="live">The place of the listener's reader.</param>
    /// <param name="stop">Cancels the write.</param>
    public async Task SendHeartbeatAsync(TopicPlace live, CancellationToken stop)
    {
        if (!MayOmitHeartbeat(live)
            && directory.Records.Any(record => record.IsOpen && record.Listener == context.Id))
        {
            await store.SaveHeartbeatAsync(stop).ConfigureAwait(false);
            _heartbeat = (live, context.Time.GetTimestamp());
        }
    }

    public async Task SettleDueAsync(CancellationToken stop)
    {
        silence.Advance();
        if (!gate.Opened.IsCompleted)
        {
            return;
        }

        // A node whose records may be outdated would publish the wills of clients that have moved.
        var now = context.ExpiredBy;
        FollowMisdated(now);
        if (!directory.Records.Any(record => IsDue(record, now))
            || !await steps.PrepareAsync(stop).ConfigureAwait(false))
        {
            return;
        }

        var allowed = directory.Records.Where(record => IsDue(record, now) && IsAllowed(record));
        var writes = allowed.Select(record => SettleAsync(record, stop));
        await ConcurrentWrites.RunAsync(writes, Concurrency).ConfigureAwait(false);
    }

    /// <summary>
    /// Without peers, a heartbeat only lets wills replace the retained messages before it after a
    /// crash. A listener that is to spare its disk therefore writes one only after new messages.
    /// </summary>
    private bool MayOmitHeartbeat(TopicPlace live) =>
        context.Options.MemoryFilters.Count > 0 && !NodePeers.AreExpected(context.Node)
        && live == _heartbeat.Live
        && context.Time.GetElapsedTime(_heartbeat.At) < HeartbeatPauseMax;

    private bool IsDue(SessionRecord record, DateTimeOffset now)
    {
        if (!record.IsOpen || clients.Find(record.Client) is not null)
        {
            return false;
        }

        var abandonedFor = record.Listener == context.Id
            ? TimeSpan.MaxValue
            : silence.Of(record.Listener) - context.Options.HeartbeatInterval
                - context.Options.NodeTimeout;
        return record.IsDue(now, abandonedFor)
            || (abandonedFor >= TimeSpan.Zero && HasWaitedOutDelay(record));
    }

    /// <summary>
    /// A node that may be behind dates the end of a connection late, so that the session does not
    /// expire early. Its will must not wait that long.
    /// </summary>
    private void FollowMisdated(DateTimeOffset now)
    {
        var seenAt = context.Time.GetTimestamp();
        _misdated = directory.Records
            .Where(record => record.Will is not null && record.DisconnectedAt > now)
            .Select(record => (record.Listener, record.Connection)).Distinct()
            .ToDictionary(key => key, key => _misdated.GetValueOrDefault(key, seenAt));
    }

    private bool HasWaitedOutDelay(SessionRecord record) =>
        record.DisconnectedAt is not null
        && _misdated.TryGetValue((record.Listener, record.Connection), out var seenAt)
        && context.Time.GetElapsedTime(seenAt) >= record.EffectiveWillDelay;

    private bool IsAllowed(SessionRecord record) =>
        record is { DisconnectedAt: not null, EffectiveWillDelay.Ticks: > 0 }
        && !HasWaitedOutDelay(record)
            ? steps.AreAllowedByClock()
            : steps.AreAllowed();

    private async Task SettleAsync(SessionRecord record, CancellationToken stop)
    {
        // The directory follows the store with a delay.
        var stored = await store.FindAsync(record.Client, stop).ConfigureAwait(false);
        var heartbeat = await store.FindHeartbeatAsync(record.Listener, stop).ConfigureAwait(false);
        var isAbandoned =
            record.Listener == context.Id || silence.HasNoted(record.Listener, heartbeat);

        // A heartbeat that has just been noted has ended the silence.
        if (stored?.Version == record.Version && isAbandoned && IsDue(record, context.ExpiredBy))
        {
            await wills.PublishAsync(record, wasPaused: false, stop).ConfigureAwait(false);
            var settled = record.Settle(store.DateEndOf(record));
            await store.SaveAsync([settled], stop).ConfigureAwait(false);
            wills.Forget(record);
        }
    }
}
