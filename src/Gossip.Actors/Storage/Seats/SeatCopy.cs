using System.Globalization;
using Gossip.Actors.Protocol;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// A temporary copy of a seat that an earlier release has written. A store can read only the
/// current schema, and migrating the seat itself would take it from the instances of that release.
/// </summary>
internal static class SeatCopy
{
    /// <summary>
    /// Pages of 8 KiB, which have up to 800 entries. An instance that needs the seat waits for the
    /// running transaction.
    /// </summary>
    private const int PagesPerTransaction = 32;

    /// <summary>Each taking has its own tables, because a backup can keep earlier ones.</summary>
    public static string PrefixOf(Seat seat) =>
        string.Create(CultureInfo.InvariantCulture, $"{CommonPrefixOf(seat)}{seat.Claim.Number}_");

    public static string CommonPrefixOf(Seat seat) =>
        string.Create(CultureInfo.InvariantCulture, $"copy{seat.Id}_");

    /// <param name="writer">A session whose statements get the prefix of the copy.</param>
    /// <param name="seat">The seat, which nobody else can change while it is held.</param>
    /// <param name="stop">Ends the work between two transactions.</param>
    public static void Create(SqlSession writer, Seat seat, CancellationToken stop)
    {
        try
        {
            writer.Transact(() => PostgresSchema.CreateTables(writer, seat.Format));
            foreach (var table in PostgresSchema.TablesOf(seat.Format))
            {
                CopyRows(writer, seat, table, stop);
            }

            writer.Transact(() =>
            {
                CopySequences(writer, seat);
                PostgresSchema.Upgrade(writer, seat.Format);
                writer.Execute(SqlActorRows.Definition);
                writer.Execute(PostgresTables.AddReplicaIdentityToStore(
                    $"{SeatSchema.Name}.{PrefixOf(seat)}"));
            });
        }
        catch (Exception)
        {
            // The copy may have filled the disk of the application's database.
            TryDrop(writer, seat);
            throw;
        }
    }

    /// <summary>Drops all copies of a seat, or leaves that to the seat's next holder.</summary>
    public static void TryDrop(SqlSession session, Seat seat)
    {
        try
        {
            SeatSchema.DropTables(session, CommonPrefixOf(seat));
        }
        catch (NpgsqlException)
        {
            // A backup has locked the tables, the seat was taken, or the server is unreachable.
        }
    }

    private static void CopyRows(SqlSession writer, Seat seat, string table, CancellationToken stop)
    {
        const string File = "SELECT pg_relation_filenode(?1::regclass)::bigint";
        const string Pages =
            "SELECT pg_relation_size(?1::regclass) / current_setting('block_size')::bigint";
        var original = $"{SeatSchema.Name}.{SeatSchema.PrefixOf(seat.Id)}{table}";
        var (file, pages) = (writer.Scalar(File, original), (long)writer.Scalar(Pages, original)!);
        var rows = $"{table} SELECT * FROM {original} WHERE ctid >= ?1::tid AND ctid < ?2::tid";
        for (long page = 0; page < pages; page += PagesPerTransaction)
        {
            stop.ThrowIfCancellationRequested();
            object[] range = [FirstRowOf(page), FirstRowOf(page + PagesPerTransaction)];
            writer.Transact(() => writer.InsertNew(rows, range));
        }

        if (!Equals(file, writer.Scalar(File, original)))
        {
            throw new StoreException(
                StoreFault.Io, $"The table {original} was rewritten while it was being copied.");
        }
    }

    private static string FirstRowOf(long page) =>
        string.Create(CultureInfo.InvariantCulture, $"({page},0)");

    private static void CopySequences(SqlSession writer, Seat seat) => writer.Scalar(
        "SELECT count(setval(schemaname || '.' || replace(sequencename, ?2, ?3), last_value)) "
        + "FROM pg_sequences WHERE schemaname = ?1 AND starts_with(sequencename, ?2)",
        SeatSchema.Name, SeatSchema.PrefixOf(seat.Id), PrefixOf(seat));
}
