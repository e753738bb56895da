using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>The connection through which an instance uses the list of seats.</summary>
internal sealed class SeatListSession(SeatedDatabase database) : PostgresSession(database)
{
    /// <summary>How many connections it has opened.</summary>
    public int Connections { get; private set; }

    /// <summary>A later renewal is useless, and an earlier timeout would end waits for locks.
    /// </summary>
    protected override int? TimeoutSeconds => (int)SeatList.Lease.TotalSeconds;

    protected override void OnConnected(PostgresConnection connection)
    {
        connection.Scalar($"{PostgresWriterSession.Setup} {Database.WriterLock}");
        Connections++;
    }
}
