using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>The product's SQL store on the tables of a simulated seat.</summary>
internal sealed class SimulatedSeatStore : SqlStore
{
    private readonly SimulatedSession _writing;
    private readonly Action _writeMark;

    private SimulatedSeatStore(
        Tables tables, SimulatedSession writing, string? movedReason, Action writeMark)
        : base(tables, writing, new(), movedReason) =>
        (_writing, _writeMark, Description) = (writing, writeMark, tables.Name);

    public override string Description { get; }

    internal override bool HasLostCommits => _writing.HasLostCommits;

    /// <summary>Follows <see cref="SeatStore"/>: a restart of the server may be a restore.
    /// </summary>
    /// <param name="seat">The seat.</param>
    /// <param name="taken">The claim of the writer.</param>
    /// <param name="connect">Opens a connection for a writer, or for a reader with null.</param>
    /// <param name="findRun">Returns the number of the server's present run.</param>
    /// <param name="time">The instance's clock.</param>
    public static SimulatedSeatStore Open(
        SimulatedSeat seat, Seat taken, Func<Seat?, SimulatedSession> connect, Func<int> findRun,
        TimeProvider time)
    {
        var writing = connect(taken);
        if (seat.Row.Format == 0)
        {
            Directory.CreateDirectory(seat.Disk.Path);
            SqliteSchema.Migrate(writing.Connection, seat.File, SqliteSchema.Migrations);
            writing.Execute(SqlActorRows.Definition);
            seat.Row = seat.Row with { Format = SimulatedSeat.Format };
        }

        var isInDoubt = seat.RunMark is { } mark && mark != findRun();
        if (isInDoubt)
        {
            writing.Transact(() => StoreLoss.Assume(writing, time));
        }

        WriteMark();
        var tables = new Tables(seat, () => connect(null));
        var moved = StoreLoss.Describe(tables.Name, "the database server was restarted");
        return new(tables, writing, isInDoubt ? moved : null, WriteMark);

        void WriteMark() => writing.Transact(() => seat.RunMark = findRun());
    }

    private protected override Task CloseAsync() => Writer.CloseAsync(_ => _writeMark());

    private sealed class Tables(SimulatedSeat seat, Func<SqlSession> openReader) : ISqlDatabase
    {
        private readonly SqliteDatabase _file = new(seat.File);

        public string Name { get; } = $"seat {seat.Row.Id}";

        public bool TryRecover(SqlSession writer) => true;

        public SqlSession OpenReader() => openReader();

        public Exception Map(Exception e) => _file.Map(e);

        public bool IsOfOneBatch(Exception e) => _file.IsOfOneBatch(e);

        /// <summary>A transaction takes no time, so no fault can interrupt its commit.</summary>
        public bool IsKnownRollback(Exception e) => true;
    }
}
