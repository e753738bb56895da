using Gossip.Actors.Features.SharedDatabase.Postgres;

namespace Gossip.Actors.Features.SharedDatabase.Viewing;

/// <summary>
/// Stands in for the writer of a seat, so that a viewer can follow topics. It is read-only.
/// </summary>
internal sealed class ViewerSession(ViewedDatabase database, Did viewer)
    : PostgresSession(database), ISharedSession
{
    public SharedSeat Seat { get; } =
        new(ViewedDatabase.Seat, viewer, database.Network, _ => "") { Application = "" };

    public bool HasLostCommits => false;

    /// <summary>The instances revise all topics after a failover, and the viewer follows that.
    /// </summary>
    public SharedRun? ServerRun { get; set; }

    public long ReadTime() => (long)Scalar($"SELECT {AppendFunction.Now}")!;

    public Task ConfirmAsync(SqlWriter writer, CancellationToken stop) => Task.CompletedTask;

    public string ReadRunMark() => throw Refuse();

    public void LimitIdleTime() => throw Refuse();

    public void Lock(SharedLock kind, long topic) => throw Refuse();

    public AppendResult?[] Append(IReadOnlyList<TopicAppend> appends) => throw Refuse();

    private static InvariantException Refuse() => new("A viewer writes nothing.");
}
