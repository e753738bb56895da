using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>A caller that waits in a <see cref="PublishBatch"/>; it goes on in another thread.
/// </summary>
internal interface IPublishCall
{
    /// <summary>Takes its receipts off the front, and returns how many.</summary>
    int Take(ReadOnlySpan<Receipt> receipts);

    void SetException(Exception exception);

    /// <summary>A call with one payload, which needs no list.</summary>
    internal sealed class OfOne()
        : TaskCompletionSource<Receipt>(TaskCreationOptions.RunContinuationsAsynchronously),
            IPublishCall
    {
        public int Take(ReadOnlySpan<Receipt> receipts)
        {
            SetResult(receipts[0]);
            return 1;
        }
    }

    /// <summary>A call with so many payloads.</summary>
    internal sealed class OfMany(int count)
        : TaskCompletionSource<ImmutableArray<Receipt>>(
            TaskCreationOptions.RunContinuationsAsynchronously), IPublishCall
    {
        public int Take(ReadOnlySpan<Receipt> receipts)
        {
            SetResult([.. receipts[..count]]);
            return count;
        }
    }
}
