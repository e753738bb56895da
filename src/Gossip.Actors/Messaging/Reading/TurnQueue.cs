using System.Threading.Channels;

namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Merges producers fairly. Each offers one item and waits until that has been used, so the
/// producers take turns, and the queue holds at most one item of each. Thread-safe.
/// </summary>
internal sealed class TurnQueue<T>
{
    private readonly Channel<Turn> _turns = Channel.CreateUnbounded<Turn>();

    /// <summary>Completes when the item's turn is over.</summary>
    /// <param name="item">What the consumer gets.</param>
    /// <param name="stop">Withdraws the item, and ends the wait.</param>
    /// <param name="source">
    /// A token to which <paramref name="stop"/> is linked. It withdraws the item at once, whereas a
    /// linked token can be canceled later, by another thread.
    /// </param>
    public Task OfferAsync(T item, CancellationToken stop, CancellationToken source = default)
    {
        var turn = new Turn(item, stop, source);
        _turns.Writer.TryWrite(turn);
        return turn.Ended.WaitAsync(stop);
    }

    /// <summary>
    /// Returns the oldest turn, which the caller ends by disposing of it, or null after
    /// <see cref="Complete"/>. The token ends only a wait: a turn that is there is returned.
    /// </summary>
    public async ValueTask<Turn?> NextAsync(CancellationToken stop)
    {
        do
        {
            while (_turns.Reader.TryRead(out var turn))
            {
                if (!turn.IsWithdrawn)
                {
                    return turn;
                }
            }
        }
        while (await _turns.Reader.WaitToReadAsync(stop).ConfigureAwait(false));

        return null;
    }

    public void Complete(Exception? error = null) => _turns.Writer.TryComplete(error);

    internal sealed class Turn(T item, CancellationToken stop, CancellationToken source)
        : IDisposable
    {
        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public T Item => item;

        public bool IsWithdrawn => stop.IsCancellationRequested || source.IsCancellationRequested;

        public Task Ended => _ended.Task;

        public void Dispose() => _ended.TrySetResult();
    }
}
