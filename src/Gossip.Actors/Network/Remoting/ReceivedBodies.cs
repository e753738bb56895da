namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Bodies that one connection received, until an actor takes them with their messages, which come
/// by way of Akka.Remote.
/// </summary>
internal sealed class ReceivedBodies(ReceiveWindow window)
{
    private readonly Lock _gate = new();
    private readonly Queue<(long Number, ReadOnlyMemory<byte> Body)> _waiting = new();
    private readonly TaskCompletionSource _allTaken =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _last;

    /// <summary>Messages that no actor has taken yet, and one while more may come.</summary>
    private int _untaken = 1;

    /// <summary>Completes when no more come and actors have taken all messages.</summary>
    public Task AllTaken => _allTaken.Task;

    /// <summary>Adds a body; returns the number by which it is taken.</summary>
    public long Add(ReadOnlyMemory<byte> body)
    {
        Interlocked.Increment(ref _untaken);
        lock (_gate)
        {
            _waiting.Enqueue((++_last, body));
            return _last;
        }
    }

    /// <summary>
    /// Returns the body of a message. Akka reads messages in order: a body that it passes over
    /// belonged to a message that it dropped.
    /// </summary>
    public ReadOnlyMemory<byte>? Take(long number)
    {
        lock (_gate)
        {
            while (_waiting.TryPeek(out var next) && next.Number <= number)
            {
                _waiting.Dequeue();
                if (next.Number == number)
                {
                    return next.Body;
                }

                window.GiveBack(Signal.Frame.CostOf(next.Body));
                CountTaken();
            }
        }

        return null;
    }

    /// <summary>Records that an actor has taken a message, or that no more come.</summary>
    public void CountTaken()
    {
        if (Interlocked.Decrement(ref _untaken) == 0)
        {
            _allTaken.TrySetResult();
        }
    }
}
