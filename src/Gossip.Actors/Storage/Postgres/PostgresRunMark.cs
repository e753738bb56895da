namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// A file that lets a node tell after its own crash that its database was not restored meanwhile.
/// It exists while the store is open and has used only one run of one server.
/// </summary>
internal sealed class PostgresRunMark(string dataDirectory)
{
    public const string FileName = "postgres.server";

    /// <summary>
    /// A physical restore or a failover changes the start time of the server. A logical restore or
    /// a copy changes the database, the table, or the transaction that wrote the row. Each opening
    /// writes this row, so the result also differs after another node has used the database.
    /// </summary>
    public const string Query = """
        SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()),
            (SELECT oid FROM pg_database WHERE datname = current_database()), tableoid, xmin)
        FROM meta WHERE key = 'owner'
        """;

    private readonly EpochFile _file = new(dataDirectory, FileName);

    public bool Matches(SqlSession session) =>
        _file.Read() is { } mark && mark.Equals(session.Scalar(Query));

    public void Write(SqlSession session) => _file.Write((string)session.Scalar(Query)!);

    /// <summary>Removes the mark unless it is this result of <see cref="Query"/>.</summary>
    public void KeepOnlyFor(object? found)
    {
        if (!Equals(_file.Read(), found))
        {
            Remove();
        }
    }

    public void Remove() => _file.Delete();
}
