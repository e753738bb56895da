namespace Gossip.Actors.Messaging.Reading.Selection;

/// <summary>Recognizes expired messages by the node's clock, and counts them. Thread-safe.
/// </summary>
/// <param name="clock">The node's clock.</param>
/// <param name="storage">The store.</param>
/// <param name="counter">Another check that counts for this one.</param>
internal sealed class ExpiryCheck(NodeClock clock, StoreAccess storage, ExpiryCheck? counter = null)
{
    private static readonly TimeSpan WitnessCheckInterval = TimeSpan.FromMilliseconds(100);

    private long _passed;

    /// <summary>How often a reader has passed over an expired message.</summary>
    public long Passed => Interlocked.Read(ref _passed);

    /// <summary>Whether a message with this expiry has expired. It is not counted.</summary>
    public bool HasExpired(DateTimeOffset? expiry) =>
        expiry?.ToUnixTimeMilliseconds() <= clock.Judge().ExpiredBy;

    /// <summary>
    /// Returns the milliseconds by which the expiries in an entry must be postponed. Call it before
    /// <see cref="PassesOver"/>. It waits while a message seems to have expired by a clock that may
    /// have been wrong since the start, because a reader can neither get nor skip such a message.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public ValueTask<long> PrepareAsync(Entry entry, CancellationToken stop) =>
        clock.AwaitsWitness || ClockJudge.WasNeverSet(entry.Header.Time)
            ? new(PrepareInDoubtAsync(entry, stop))
            : default;

    /// <summary>Call it once, just before the reader would get the message.</summary>
    /// <param name="payload">The message.</param>
    /// <param name="decidesForOthers">Whether other nodes then skip the message too.</param>
    public bool PassesOver(Payload payload, bool decidesForOthers = false)
    {
        // Most messages never expire, and should not pay for reading the clock.
        if (MessageExpiry.Of(payload) is not { } expiry)
        {
            return false;
        }

        var verdict = clock.Judge();
        if (expiry.ToUnixTimeMilliseconds() > verdict.ExpiredBy
            || (decidesForOthers && !verdict.IsReliable))
        {
            return false;
        }

        Interlocked.Increment(ref (counter ?? this)._passed);
        return true;
    }

    private async Task<long> PrepareInDoubtAsync(Entry entry, CancellationToken stop)
    {
        while (clock.AwaitsWitness && HasExpired(entry.Payloads.Min(MessageExpiry.Of)))
        {
            await Task.Delay(WitnessCheckInterval, clock.Time, stop).ConfigureAwait(false);
        }

        return await storage.AskAsync(async store => await UndatedExpiry
                .FindPostponementAsync(store, entry, clock.Now.UnixMilliseconds, stop)
                .ConfigureAwait(false))
            .ConfigureAwait(false);
    }
}
