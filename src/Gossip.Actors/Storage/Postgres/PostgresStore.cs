using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage;

/// <summary>
/// Store in the schema <c>gossip</c> of a PostgreSQL database, which belongs to one node. While the
/// server is away reads and writes fail; they go on by themselves when it is back.
/// </summary>
/// <remarks>
/// A database can be put back in time without a trace. So the node goes on in its own logs only if
/// it finds the epoch that it wrote when it stopped, both there and in its data directory, or
/// if after a crash it finds its <see cref="PostgresRunMark"/>.
/// </remarks>
public sealed class PostgresStore : SqlStore
{
    /// <summary>Also marks a data directory whose entries are in PostgreSQL.</summary>
    internal const string EpochFileName = "postgres.epoch";

    private readonly EpochFile? _epochs;
    private readonly PostgresWriterSession _writing;

    private PostgresStore(
        PostgresDatabase database, PostgresWriterSession writing, EpochFile? epochs,
        object? version, string? movedReason)
        : base(database, writing, new(), movedReason)
    {
        (_epochs, Description) = (epochs, $"{database.Name}, PostgreSQL {version}");
        _writing = writing;
        if (epochs is not null)
        {
            Watch.Add(epochs.FilePath);
        }
    }

    public override string Description { get; }

    /// <summary>Opens the store, and creates or migrates its tables.</summary>
    /// <param name="connectionString">Npgsql's, or a URL; its timeouts are the store's.</param>
    /// <param name="dataDirectory">The node's; null: it writes in new logs after each start.
    /// </param>
    /// <param name="stop">Ends the wait before the opening begins.</param>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public static Task<PostgresStore> OpenAsync(
        string connectionString, string? dataDirectory, CancellationToken stop) =>
        OpenAsync(
            connectionString, dataDirectory, hasRunBefore: false, RealTime.Clock, logger: null,
            copies: null, stop);

    /// <summary>As above. For a node that has run before, a new store is a lost one.</summary>
    internal static Task<PostgresStore> OpenAsync(
        string connectionString, string? dataDirectory, bool hasRunBefore, TimeProvider time,
        ILogger? logger, CopyGuard? copies, CancellationToken stop) => PostgresThreads.RunAsync(
        () => Open(
            new(new PostgresConnections(new(connectionString), logger)), dataDirectory,
            hasRunBefore, time, logger, copies),
        stop);

    private protected override Task ConfirmCommitsAsync(CancellationToken stop) =>
        _writing.ConfirmAsync(Writer, stop);

    private protected override Task CloseAsync() => Writer.CloseAsync(session =>
    {
        Advance(session, _epochs, _epochs?.ReadSeal() ?? "");
        session.Transact(() => session.SetMeta("epoch", _epochs?.Fingerprint));
        _writing.RunMark?.Remove();
    });

    private static PostgresStore Open(
        PostgresDatabase database, string? dataDirectory, bool hasRunBefore, TimeProvider time,
        ILogger? logger, CopyGuard? copies)
    {
        var epochs = dataDirectory is null ? null : new EpochFile(dataDirectory, EpochFileName);
        var session = new PostgresWriterSession(database)
        {
            RunMark = dataDirectory is null ? null : new(dataDirectory),
        };
        try
        {
            database.ThrowUnlessUtf8(session);
            var (upgrade, notice) = PostgresSchema.Migrate(session, database, epochs?.Fingerprint);
            (string, string)? environment = copies is null
                ? null
                : PostgresEnvironments.Check(session, database.Name, copies, logger);
            var loss = FindLoss(session, epochs, hasRunBefore);
            var reason = loss ?? FindDoubt(session, epochs);
            var moved = Enter(session, epochs, database.Name, reason, time);
            if (environment is var (key, value))
            {
                session.Transact(() => session.SetMeta(key, value));
            }

            session.RunMark?.Write(session);
            return new(database, session, epochs, session.Scalar("SHOW server_version"), moved)
            {
                ShowsLoss = loss is not null,
                PlacementNotice = notice,
                Upgrade = upgrade,
            };
        }
        catch (Exception e)
        {
            session.Dispose();
            throw database.Map(e);
        }
    }

    /// <summary>Records this opening. Returns why the database may lack commits, or null.</summary>
    private static string? Enter(
        SqlSession session, EpochFile? epochs, string name, string? reason, TimeProvider time)
    {
        var owner = Claim(session, epochs, name);
        session.Transact(() =>
        {
            session.SetMeta("epoch", null);
            session.SetMeta("owner", owner);
            if (reason is not null)
            {
                StoreLoss.Assume(session, time);
            }
        });
        return reason is null ? null : StoreLoss.Describe(name, reason);
    }

    /// <summary>Looks for what neither a restart nor a crash causes, on any system.</summary>
    private static string? FindLoss(SqlSession session, EpochFile? epochs, bool hasRunBefore) =>
        IsAsLeft(session, epochs) ? null
        : IsEmpty(session) ? (hasRunBefore || epochs?.Read() is not null ? StoreLoss.IsEmpty : null)
        : session.GetMeta("last_epochs") is { } known && epochs?.Read() is { } seen
            && !known.Split(' ').Contains(seen)
            ? "the database or the data directory was restored from an older copy"
        : null;

    private static string? FindDoubt(PostgresWriterSession session, EpochFile? epochs) =>
        IsAsLeft(session, epochs) || IsEmpty(session) || session.RunMark?.Matches(session) == true
            ? null
            : "nothing shows that the database is as this node left it, which is normal after a "
                + "restore, a failover, or a crash together with the server";

    private static bool IsAsLeft(SqlSession session, EpochFile? epochs) =>
        session.GetMeta("epoch") is { } epoch && epoch == epochs?.Fingerprint;

    private static bool IsEmpty(SqlSession session) =>
        session.Scalar("SELECT 1 FROM topics LIMIT 1") is null;

    /// <summary>
    /// Writes a new epoch into the file. The database learns it first and remembers the one
    /// before, so only a restore can leave the file with an epoch that the database does not know.
    /// </summary>
    private static void Advance(SqlSession session, EpochFile? epochs, string seal)
    {
        if (epochs is not null)
        {
            var epoch = EpochFile.Draw();
            session.Transact(() => session.SetMeta("last_epochs", $"{epochs.Read()} {epoch}"));
            epochs.Write(epoch, seal);
        }
    }

    /// <summary>
    /// Ends the epoch in the file, and returns the random name of the data directory, which stands
    /// in its seal. Another node would get this one's private topics and subscriptions.
    /// </summary>
    private static string? Claim(SqlSession session, EpochFile? epochs, string name)
    {
        if (session.GetMeta("owner") is { } owner && owner != epochs?.ReadSeal())
        {
            throw new StoreException(
                StoreFault.Locked,
                $"The database '{name}' belongs to the node of another data directory. To hand it "
                + "over: DELETE FROM gossip.meta WHERE key = 'owner'.");
        }

        Advance(session, epochs, epochs?.ReadSeal() ?? EpochFile.Draw());
        return epochs?.ReadSeal();
    }
}
