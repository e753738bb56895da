using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Recognizes expired messages by the node's clock, and counts them. Thread-safe.
/// </summary>
internal sealed class ExpiryCheck(TimeProvider time)
{
    private long _passed;

    /// <summary>How often a reader has passed over an expired message.</summary>
    public long Passed => Interlocked.Read(ref _passed);

    /// <summary>Call it once, just before the reader would get the message.</summary>
    public bool PassesOver(Payload payload)
    {
        // Most messages never expire, and should not pay for reading the clock.
        if (payload.HeaderOf(MessageExpiry.Header) is null
            || !MessageExpiry.IsExpired(payload, time.GetUtcNow()))
        {
            return false;
        }

        Interlocked.Increment(ref _passed);
        return true;
    }
}
