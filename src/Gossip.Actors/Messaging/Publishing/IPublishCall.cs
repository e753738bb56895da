using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>A caller that waits in a <see cref="PublishBatch"/>; it goes on in another thread.
/// </summary>
internal interface IPublishCall
{
    /// <inheritdoc cref="Signal.Publish.AllowsEarlyPush"/>
    bool AllowsEarlyPush => false;

    /// <summary>For an early push, see <see cref="CallerWatch.Continued"/>.</summary>
    Task Continued => Task.CompletedTask;

    /// <summary>Takes its receipts off the front, and returns how many.</summary>
    int Take(ReadOnlySpan<Receipt> receipts);

    void Fail(Exception exception);

    /// <summary>A call with one payload, which needs no list.</summary>
    internal sealed class OfOne : Answered<Receipt>, IPublishCall
    {
        public int Take(ReadOnlySpan<Receipt> receipts)
        {
            Answer(receipts[0]);
            return 1;
        }
    }

    /// <summary>A call with so many payloads.</summary>
    /// <param name="count">The number of payloads.</param>
    /// <param name="earlyCaller">See <see cref="Continued"/>; null forbids an early push.</param>
    internal sealed class OfMany(int count, Task? earlyCaller)
        : Answered<ImmutableArray<Receipt>>, IPublishCall
    {
        public bool AllowsEarlyPush => earlyCaller is not null;

        public Task Continued => earlyCaller ?? System.Threading.Tasks.Task.CompletedTask;

        public int Take(ReadOnlySpan<Receipt> receipts)
        {
            Answer([.. receipts[..count]]);
            return count;
        }
    }

    /// <summary>
    /// Continues its caller from the thread pool's global queue. That queue keeps its order, so
    /// work that is queued later starts after the caller has continued.
    /// </summary>
    internal abstract class Answered<T> : TaskCompletionSource<T>, IThreadPoolWorkItem
    {
        private T _result = default!;
        private Exception? _failure;

        public void Fail(Exception exception)
        {
            _failure = exception;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        void IThreadPoolWorkItem.Execute()
        {
            if (_failure is null)
            {
                SetResult(_result);
            }
            else
            {
                SetException(_failure);
                _ = Task.ObserveFailure();
            }
        }

        protected void Answer(T result)
        {
            _result = result;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }
}
