using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// SQLite sorts and journals large statements, such as migrations, in temporary files. In a
/// container with a read-only root there may be no directory for them, and the statements fail.
/// </summary>
internal static class SqliteTemporaryFiles
{
    /// <summary>Lets a connection use memory if no file can be written; empty otherwise.</summary>
    public static readonly string Pragma = CanWrite() ? "" : "PRAGMA temp_store=MEMORY;";

    /// <summary>A database without a name gets a temporary file when its cache is full.</summary>
    private static bool CanWrite()
    {
        try
        {
            using var connection = new SqliteConnection("Pooling=False");
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText =
                "PRAGMA cache_size=1; CREATE TABLE probe AS SELECT zeroblob(65536)";
            command.ExecuteNonQuery();
            return true;
        }
        catch (SqliteException)
        {
            return false;
        }
    }
}
