using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// A temporary copy of a seat that an earlier release has written. A store can read only the
/// current schema, and migrating the seat itself would take it from the instances of that release.
/// </summary>
internal static class SeatCopy
{
    /// <summary>An instance that needs the seat waits for the running transaction.</summary>
    private const int EntriesPerTransaction = 256;

    private const string Entries = "entries";

    public static string PrefixOf(Seat seat) =>
        string.Create(CultureInfo.InvariantCulture, $"copy{seat.Id}_");

    /// <param name="writer">A session whose statements get the prefix of the copy.</param>
    /// <param name="seat">The seat, which nobody else can change while it is held.</param>
    /// <param name="stop">Ends the work between two transactions.</param>
    public static void Create(SqlSession writer, Seat seat, CancellationToken stop)
    {
        var original = $"{SeatSchema.Name}.{SeatSchema.PrefixOf(seat)}";
        writer.Transact(() => PostgresSchema.CreateTables(writer, seat.Format));
        foreach (var table in PostgresSchema.TablesOf(seat.Format).Except([Entries]))
        {
            stop.ThrowIfCancellationRequested();
            writer.Transact(
                () => writer.InsertNew($"{table} SELECT * FROM {original}{table}", []));
        }

        CopyEntries(writer, original, stop);
        writer.Transact(() =>
        {
            CopySequences(writer, seat);
            PostgresSchema.Upgrade(writer, seat.Format);
            writer.Execute(SqlActorRows.Definition);
        });
    }

    /// <summary>Drops the copy if there is one.</summary>
    public static void Drop(SqlSession session, Seat seat) =>
        SeatSchema.DropTables(session, PrefixOf(seat));

    private static void CopyEntries(SqlSession writer, string original, CancellationToken stop)
    {
        var sql = $"INSERT INTO {Entries} SELECT * FROM {original}{Entries} "
            + $"WHERE number > (SELECT coalesce(max(number), 0) FROM {Entries}) "
            + $"ORDER BY number LIMIT {EntriesPerTransaction}";
        for (var copied = EntriesPerTransaction; copied == EntriesPerTransaction;)
        {
            stop.ThrowIfCancellationRequested();
            writer.Transact(() => copied = writer.Change(sql));
        }
    }

    private static void CopySequences(SqlSession writer, Seat seat) => writer.Scalar(
        "SELECT count(setval(schemaname || '.' || replace(sequencename, ?2, ?3), last_value)) "
        + "FROM pg_sequences WHERE schemaname = ?1 AND starts_with(sequencename, ?2)",
        SeatSchema.Name, SeatSchema.PrefixOf(seat), PrefixOf(seat));
}
