using System.Buffers.Binary;

namespace Gossip.Actors.Remoting;

/// <summary>
/// Receive credit of the session: the peer may send more when topics have stored or refused what it
/// sent before, also when the session has ended meanwhile.
/// </summary>
internal sealed partial class PeerLink
{
    private long _ungranted = sizes.CreditBytes - InitialWindow;
    private long _owed;

    /// <summary>Bytes received and not yet stored or refused.</summary>
    public long ReceivedBytes => Volatile.Read(ref _inbound)?.Window.Used ?? 0;

    /// <summary>Whether its connection still lacks bytes that were received.</summary>
    public bool IsOwing => Interlocked.Read(ref _owed) > 0 && _inbound?.IsOpen == true;

    /// <summary>Counts received bytes until <see cref="GiveBack"/> returns them.</summary>
    public void Owe(int bytes) => Interlocked.Add(ref _owed, bytes);

    /// <summary>
    /// Returns bytes of messages that are stored or refused. Thread-safe; the peer gets a window
    /// update for a quarter of its window at a time.
    /// </summary>
    public void GiveBack(long bytes)
    {
        Interlocked.Add(ref _owed, -bytes);
        Volatile.Read(ref _inbound)?.Window.GiveBack(bytes);
        if (Interlocked.Add(ref _ungranted, bytes) >= sizes.CreditBytes / 4
            && !_closed.Task.IsCompleted)
        {
            Grant();
        }
    }

    private void Grant()
    {
        var bytes = Interlocked.Exchange(ref _ungranted, 0);
        if (bytes > 0 && _inbound is not null)
        {
            var update = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(update, bytes);
            _recipient.Tell(
                new SessionMessage(SessionMessage.WindowUpdate, update) { Link = this }, _session);
        }
    }
}
