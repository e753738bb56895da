namespace Gossip.Actors.Storage;

/// <summary>
/// Store in a SQLite file, with large payloads in a folder beside it. It survives a crash and a
/// loss of power.
/// </summary>
public sealed class SqliteStore : SqlStore
{
    internal const string FileName = "gossip.db";

    private readonly string _file;

    private SqliteStore(string file, SqliteSession writing, FileWatch watch, string? movedReason)
        : base(new SqliteDatabase(file) { Watch = watch }, writing, watch, movedReason) =>
        _file = file;

    public override string Description => $"{_file}, {SqliteSession.Library}";

    /// <summary>Opens or creates the store in a directory that exists.</summary>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public static Task<SqliteStore> OpenAsync(string dataDirectory, CancellationToken stop) =>
        DataDirectory.IsInUse(dataDirectory)
            ? Task.FromException<SqliteStore>(new StoreException(
                StoreFault.Locked,
                $"Another node is running in '{dataDirectory}'. Stop it, or give this node its own "
                + "data directory."))
            : OpenAsync(dataDirectory, hasRunBefore: false, RealTime.Clock, stop);

    /// <summary>
    /// Opens the store for a caller that holds the <see cref="DataDirectory"/>. For a node that has
    /// run before, a new store is a lost one.
    /// </summary>
    internal static Task<SqliteStore> OpenAsync(
        string dataDirectory, bool hasRunBefore, TimeProvider time, CancellationToken stop)
    {
        var file = Path.Combine(Path.GetFullPath(dataDirectory), FileName);
        return Task.Run(() => Open(file, SqliteSchema.Migrations, time, hasRunBefore), stop);
    }

    internal override string? WarningFor(string directory) =>
        NetworkFileSystem.WarningForFormat(NetworkFileSystem.FormatOf(directory));

    /// <inheritdoc cref="SqliteFormerActors.Find"/>
    internal Task<FormerActor?> FindFormerActorAsync(
        TopicId topic, string name, bool withSnapshot) =>
        QueryAsync(session => SqliteFormerActors.Find(session, topic, name, withSnapshot));

    /// <inheritdoc cref="SqliteFormerActors.DiscardSnapshot"/>
    internal Task DiscardFormerSnapshotAsync(TopicId topic, string name) => Writer.DoAsync(
        (session, _) => SqliteFormerActors.DiscardSnapshot(session, topic, name),
        CancellationToken.None);

    internal static SqliteStore Open(
        string file, IReadOnlyList<string> migrations, TimeProvider time, bool hasRunBefore = false)
    {
        SqliteSession? session = null;
        try
        {
            var found = CloneDetector.Look(file) with { HasRunBefore = hasRunBefore };
            session = SqliteSession.OpenWriter(file);
            var upgrade = SqliteSchema.Migrate(session, file, migrations);
            session.Execute(SqlKeyIndex.InSqlite);
            var watch = new FileWatch();
            session.Files.Recover(watch);
            var detector = new CloneDetector(session, file);
            var moved = detector.Enter(found, time);

            // After a crash that followed a compaction, the next checkpoint shrinks the file.
            var bytes = session.Scalar(
                "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size");
            var mayShrink = FileIdentity.Find(file)?.Length > (long)bytes!;
            watch.Add(file, mayShrink ? FileRole.Open : FileRole.Database);
            watch.Add(file + "-wal", FileRole.Open);
            watch.Add(file + "-shm");
            watch.Add(detector.EpochPath);
            return new(file, session, watch, moved)
            {
                ShowsLoss = detector.ShowsLoss,
                Upgrade = upgrade,
            };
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
    internal Task CompactAsync(CancellationToken stop) => Writer.WriteAsync(
        (session, _) =>
        {
            // The file shrinks at some later checkpoint.
            Watch.Remove(_file);
            Watch.Add(_file, FileRole.Open);
            session.Execute("VACUUM");
        },
        stop);

    private protected override async Task CloseAsync()
    {
        await Writer.CloseAsync(session => new CloneDetector((SqliteSession)session, _file).Leave())
            .ConfigureAwait(false);
        if (Watch.Fault is null)
        {
            CloneDetector.Seal(_file);
        }
    }
}
