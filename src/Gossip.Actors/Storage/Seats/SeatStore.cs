using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>The store of a seat, which needs no local file.</summary>
/// <remarks>
/// It continues its own logs only if it finds the mark that it wrote in this run of this server. A
/// restore brings back an earlier mark, and cannot be told from a restart of the server.
/// </remarks>
internal sealed class SeatStore : SqlStore
{
    private const string MarkKey = "run_mark";

    private readonly SeatDatabase _database;
    private readonly PostgresWriterSession _writing;

    private SeatStore(
        SeatDatabase database, PostgresWriterSession writing, object? version, string? movedReason)
        : base(database, writing, new(), movedReason)
    {
        (_database, _writing) = (database, writing);
        Description = $"seat {database.Seat.Id} in {database.Name}, PostgreSQL {version}";
    }

    public override string Description { get; }

    internal override bool HasLostCommits => _writing.HasLostCommits;

    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public static SeatStore Open(SeatDatabase database, TimeProvider time, CancellationToken stop)
    {
        var session = new PostgresWriterSession(database);
        try
        {
            var upgrade = PrepareTables(session, database, stop);
            var moved = IsAsLeft(session) ? null : DescribeDoubt(database.Seat);
            session.Transact(() =>
            {
                if (moved is not null)
                {
                    StoreLoss.Assume(session, time);
                }

                WriteMark(session);
            });
            return new(database, session, session.Scalar("SHOW server_version"), moved)
            {
                Upgrade = upgrade,
            };
        }
        catch (Exception e)
        {
            session.Dispose();
            throw database.Map(e);
        }
    }

    private protected override Task ConfirmCommitsAsync(CancellationToken stop) =>
        _writing.ConfirmAsync(Writer, stop);

    /// <summary>A writer that has reconnected has found its last commit, so nothing was lost.
    /// </summary>
    private protected override Task CloseAsync() => _database.IsCopy
        ? Writer.CloseAsync(session => SeatCopy.TryDrop(session, _database.Seat))
        : Writer.CloseAsync(session => session.Transact(() => WriteMark(session)));

    /// <summary>A reader that was interrupted leaves its copy behind.</summary>
    private static SchemaUpgrade PrepareTables(
        SqlSession session, SeatDatabase database, CancellationToken stop)
    {
        SeatSchema.ThrowUnlessComplete(session, database.Seat, database.Name);
        SeatCopy.TryDrop(session, database.Seat);
        if (!database.IsCopy)
        {
            return SeatSchema.Migrate(session, database.Seat);
        }

        SeatCopy.Create(session, database.Seat, stop);
        return new(database.Seat.Format, PostgresSchema.Version);
    }

    private static bool IsAsLeft(SqlSession session) => session.GetMeta(MarkKey) is not { } mark
        || mark.Equals(session.Scalar(PostgresRunMark.Query));

    private static string DescribeDoubt(Seat seat) => StoreLoss.Describe(
        $"seat {seat.Id}",
        "the database server was restarted, replaced or restored since the seat was last used");

    /// <summary>The mark includes the transaction that wrote the row <c>owner</c>.</summary>
    private static void WriteMark(SqlSession session)
    {
        session.SetMeta("owner", EpochFile.Draw());
        session.SetMeta(MarkKey, (string?)session.Scalar(PostgresRunMark.Query));
    }
}
