using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store in a SQLite file, with large payloads in a folder beside it. It survives a crash and a
/// loss of power.
/// </summary>
public sealed class SqliteStore : SqlStore
{
    public const string FileName = "gossip.db";

    private readonly string _file;

    private SqliteStore(string file, SqliteSession writing, string? movedReason)
        : base(new SqliteDatabase(file), writing, movedReason) => _file = file;

    public override string Description => $"{_file}, {SqliteSession.Library}";

    /// <summary>Opens or creates the store; <see cref="DataDirectory"/> must be held.</summary>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public static Task<SqliteStore> OpenAsync(
        string dataDirectory, CancellationToken stop)
    {
        var file = Path.Combine(Path.GetFullPath(dataDirectory), FileName);
        return Task.Run(() => Open(file, SqliteSchema.Migrations), stop);
    }

    /// <inheritdoc cref="SqliteFormerActors.Find"/>
    internal Task<FormerActor?> FindFormerActorAsync(
        TopicId topic, string name, bool withSnapshot) =>
        QueryAsync(session => SqliteFormerActors.Find(session, topic, name, withSnapshot));

    /// <inheritdoc cref="SqliteFormerActors.DiscardSnapshot"/>
    internal Task DiscardFormerSnapshotAsync(TopicId topic, string name) => Writer.DoAsync(
        (session, _) => SqliteFormerActors.DiscardSnapshot(session, topic, name),
        CancellationToken.None);

    internal static SqliteStore Open(
        string file, IReadOnlyList<string> migrations)
    {
        SqliteSession? session = null;
        try
        {
            var found = CloneDetector.Look(file);
            session = SqliteSession.OpenWriter(file);
            SqliteSchema.Migrate(session, file, migrations);
            session.Files.Recover();
            var moved = new CloneDetector(session, file).Enter(found);
            return new(file, session, moved);
        }
        catch (Exception e)
        {
            session?.Dispose();
            throw e switch
            {
                StoreException known => known,
                IOException or UnauthorizedAccessException => new StoreException(
                    StoreFault.ReadOnly,
                    $"The directory of '{file}' cannot be written: "
                    + PrivateFile.Explain(e, "Check its owner and permissions"),
                    inner: e),
                _ => new SqliteDatabase(file).Map(e),
            };
        }
    }

    /// <summary>
    /// Gives the space of deleted entries back to the disk. Writes the whole file anew, and needs
    /// as much room again meanwhile; all else waits.
    /// </summary>
    public Task CompactAsync(CancellationToken stop) =>
        Writer.DoAsync((session, _) => session.Execute("VACUUM"), stop);

    private protected override async Task CloseAsync()
    {
        await Writer.CloseAsync(session => new CloneDetector(session, _file).Leave())
            .ConfigureAwait(false);
        CloneDetector.Seal(_file);
    }
}
