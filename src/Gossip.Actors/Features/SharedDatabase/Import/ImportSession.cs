using Gossip.Actors.Features.SharedDatabase.Postgres;
using Npgsql;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// The connection on which an instance imports. Each of its transactions leaves a state from which
/// any instance can continue.
/// </summary>
internal sealed class ImportSession(SeatedDatabase database) : PostgresSession(database)
{
    /// <summary>
    /// The new tables have no statistics yet. The statements are therefore written in the order in
    /// which their indexes are to be used, or each topic could read the rows of all others.
    /// </summary>
    private const string Planning =
        "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_material = off; "
        + "SET join_collapse_limit = 1;";

    /// <summary>The last step of a topic compares all its rows. A silent server is still noticed.
    /// </summary>
    protected override int? TimeoutSeconds => 0;

    /// <summary>
    /// Does work in one transaction that sees one moment of all seats. It is repeated if another
    /// instance has written the same rows since that moment.
    /// </summary>
    public T InSnapshot<T>(Func<T> work)
    {
        for (var duplicates = 0; ;)
        {
            Begin(writes: false);
            try
            {
                var result = work();
                Commit();
                return result;
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.SerializationFailure
                or PostgresErrorCodes.DeadlockDetected
                || (e.SqlState == PostgresErrorCodes.UniqueViolation && duplicates++ == 0))
            {
                // The next attempt sees what the other instance has done.
            }
            finally
            {
                Rollback();
            }
        }
    }

    /// <inheritdoc cref="ISharedSession.LimitIdleTime"/>
    public void LimitIdleTime() => Run("SET LOCAL idle_in_transaction_session_timeout = '1s'");

    /// <inheritdoc cref="ISharedSession.Lock"/>
    public void Lock(SharedLock kind, long topic) =>
        Run($"CALL {AppendFunction.Lock}(?1, ?2)", (int)kind, topic);

    /// <summary>Reads what the import has recorded about a seat.</summary>
    public string? ReadNote(long seat, string key) =>
        (string?)Scalar("SELECT value FROM meta WHERE seat = ?1 AND key = ?2", seat, key);

    public void WriteNote(long seat, string key, string value) => Run(
        "INSERT INTO meta(seat, key, value) VALUES(?1, ?2, ?3) "
        + "ON CONFLICT(seat, key) DO UPDATE SET value = excluded.value",
        seat, key, value);

    protected override void OnConnected(PostgresConnection connection) =>
        connection.Scalar($"{PostgresWriterSession.Setup} {Database.WriterLock} {Planning}");
}
