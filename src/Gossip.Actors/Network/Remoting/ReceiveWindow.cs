namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Receive window in bytes, of one connection or of all. A frame takes credit when it is read and
/// returns it when its entries are stored or refused. At zero, reading pauses and TCP slows the
/// peer down. A connection without outstanding frames may always read one, even if the window that
/// all share is empty.
/// </summary>
internal sealed class ReceiveWindow(long bytes, ReceiveWindow? shared = null)
{
    private readonly Lock _gate = new();
    private readonly Pulse _returned = new();
    private readonly long _all = bytes;
    private long _left = bytes;
    private bool _isClosed;

    public long Left => Interlocked.Read(ref _left);

    public long Used => _all - Left;

    /// <summary>
    /// Takes credit for a frame, and waits while there is none; one frame may overdraw it. For one
    /// reader only. True if it waited for other connections, false if for its own, null if not at
    /// all.
    /// </summary>
    public async ValueTask<bool?> TakeAsync(int amount, CancellationToken stop)
    {
        bool? waited = null;
        while (true)
        {
            var (own, others) = (_returned.Next, shared?._returned.Next ?? Task.CompletedTask);
            lock (_gate)
            {
                if (_left > 0 && shared?.TryTake(amount, isFirst: _left == _all) != false)
                {
                    _left -= amount;
                    return waited;
                }

                waited ??= _left > 0;
            }

            await (waited.Value ? Task.WhenAny(own, others) : own).WaitAsync(stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Takes credit for one connection; its first frame may overdraw.</summary>
    internal bool TryTake(long amount, bool isFirst)
    {
        lock (_gate)
        {
            var isThere = _left > 0 || isFirst;
            _left -= isThere ? amount : 0;
            return isThere;
        }
    }

    public void GiveBack(long amount)
    {
        bool isAwaited;
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            // Wake only readers that stopped. One that waits for other connections is woken, too,
            // when it has nothing outstanding any more.
            isAwaited = _left <= 0;
            _left += amount;
            isAwaited |= _left == _all;
        }

        shared?.GiveBack(amount);
        if (isAwaited)
        {
            _returned.Beat();
        }
    }

    /// <summary>Returns all outstanding bytes, because the connection has ended.</summary>
    public void Close()
    {
        long owed;
        lock (_gate)
        {
            owed = _isClosed ? 0 : _all - _left;
            _isClosed = true;
        }

        shared?.GiveBack(owed);
    }
}
