using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Storage;

/// <summary>The connection through which an instance uses the list of seats.</summary>
internal sealed class SeatListSession(SharedDatabase database) : PostgresSession(database)
{
    private long _connected;

    /// <summary>How many connections it has opened.</summary>
    public int Connections { get; private set; }

    /// <summary>The time since the last interruption, if there was one.</summary>
    public TimeSpan? SinceReconnect =>
        Connections > 1 ? RealTime.Clock.GetElapsedTime(_connected) : null;

    /// <summary>A later renewal is useless, and an earlier timeout would end waits for locks.
    /// </summary>
    protected override int? TimeoutSeconds => (int)SeatList.Lease.TotalSeconds;

    protected override void OnConnected(PostgresConnection connection)
    {
        connection.Scalar($"{PostgresWriterSession.Setup} {Database.WriterLock}");
        _connected = RealTime.Clock.GetTimestamp();
        Connections++;
    }
}
