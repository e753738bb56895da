using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>Recognizes expired messages by the node's clock, and counts them. Thread-safe.
/// </summary>
internal sealed class ExpiryCheck(NodeClock clock)
{
    private static readonly TimeSpan WitnessCheckInterval = TimeSpan.FromMilliseconds(100);

    private long _passed;

    /// <summary>How often a reader has passed over an expired message.</summary>
    public long Passed => Interlocked.Read(ref _passed);

    /// <inheritdoc cref="ClockVerdict.AwaitsWitness"/>
    public bool AwaitsWitness => clock.AwaitsWitness;

    /// <summary>Whether a message with this expiry has expired. It is not counted.</summary>
    public bool HasExpired(DateTimeOffset? expiry) =>
        expiry?.ToUnixTimeMilliseconds() <= clock.Judge().ExpiredBy;

    /// <summary>
    /// Waits while a message seems to have expired by a clock that may have been wrong since the
    /// start. A reader can neither be given such a message, nor move past it.
    /// </summary>
    public async ValueTask WaitForWitnessAsync(
        IEnumerable<Payload> messages, CancellationToken stop)
    {
        while (AwaitsWitness && messages.Any(message => HasExpired(MessageExpiry.Of(message))))
        {
            await Task.Delay(WitnessCheckInterval, clock.Time, stop).ConfigureAwait(false);
        }
    }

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

        Interlocked.Increment(ref _passed);
        return true;
    }
}
