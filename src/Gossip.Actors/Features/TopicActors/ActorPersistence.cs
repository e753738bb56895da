using Akka.Actor;
using Akka.Configuration;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Configures the storage of topic actors' snapshots and events: plugins of Akka.Persistence.Sql
/// under names of their own, so that the application's stay unchanged. They start with the first
/// topic actor.
/// </summary>
internal sealed class ActorPersistence(GossipOptions options, ActorSystem system, FileWatch files)
    : IDisposable
{
    public const string Journal = "akka.persistence.journal.gossip";
    public const string Snapshots = "akka.persistence.snapshot-store.gossip";
    public const string FileName = "actors.db";

    /// <summary>
    /// Connections of all topic actors together, unless the connection string sets a limit. With
    /// the five of the store, they stay well below the 20 that PgBouncer allows by default. Beyond
    /// those, a connection waits until another one closes, which a pooled one does not do.
    /// </summary>
    private const int PooledConnectionsMax = 8;

    private readonly Lock _gate = new();

    /// <summary>Stays open: SQLite deletes its log when the last connection closes.</summary>
    private SqliteConnection? _sqlite;

    private PostgresActorTables? _tables;
    private string[] _watched = [];
    private bool _isReady;

    /// <summary>The store of the node's seat, if it has one.</summary>
    public SqlStore? Seat { get; init; }

    /// <summary>Whether the plugins have answered once, and so have finished starting.</summary>
    public bool HasStarted { get; set; }

    /// <summary>Whether each actor must wait for <see cref="PrepareServerAsync"/>.</summary>
    public bool HasServer => Postgres is not null;

    private string? Postgres { get; } = (options.ActorDatabase ?? options.Database) is { } database
        ? WithLimitedPool(database)
        : null;

    /// <summary>Configures the plugins, unless that needs an answer from a server.</summary>
    /// <exception cref="GossipException">store-…: the file cannot be opened.</exception>
    public void Prepare()
    {
        if (!HasServer)
        {
            ConfigureOnce();
        }
    }

    /// <summary>Puts an actor's rows where the plugins read them, and configures those.</summary>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public Task PrepareServerAsync(
        string persistenceId, ILogger logger, CancellationToken stop) => Task.Run(
        () =>
        {
            LazyInitializer.EnsureInitialized(ref _tables, () => CreateTables(logger))
                .Prepare(persistenceId);
            ConfigureOnce();
        },
        stop);

    /// <summary>
    /// Call it when a plugin has failed. Its pool would otherwise keep connections to a server that
    /// has become read-only or silent.
    /// </summary>
    public void RenewConnections()
    {
        if (Postgres is { } database)
        {
            using var pooled = new NpgsqlConnection(database);
            NpgsqlConnection.ClearPool(pooled);
        }
    }

    /// <summary>
    /// Call it before a write. That opens the files by name, and must not begin a second
    /// write-ahead log in the place of one that was removed.
    /// </summary>
    public IOException? FindFileFault() =>
        _sqlite is not null && files.CheckFolders() is { } fault ? new(fault) : null;

    /// <summary>Completes when an event that the journal has written is durable.</summary>
    public async Task ConfirmAsync(string persistenceId, long sequenceNr)
    {
        if (files.CheckFolders() is { } fault)
        {
            throw new IOException(fault);
        }

        if (!await TryFlushAsync(persistenceId, sequenceNr).ConfigureAwait(false))
        {
            throw new IOException("The database lost the event in a crash or a failover.");
        }
    }

    /// <summary>
    /// Completes when the events that an actor has recovered are durable. The last one may be there
    /// although its write failed, and the actor would take a repeated command for a finished one.
    /// </summary>
    public Task ConfirmRecoveredAsync(string persistenceId, long lastSequenceNr) =>
        lastSequenceNr == 0 ? Task.CompletedTask : TryFlushAsync(persistenceId, lastSequenceNr);

    /// <summary>Returns the connection string of the topic actors for a database setting.</summary>
    internal static string WithLimitedPool(string database)
    {
        var settings = PostgresConnector.ParseForWriting(database);

        // The plugins give up on a call after 10 seconds, and a silent one would block them.
        if (settings.CommandTimeout == 0)
        {
            settings.Remove("Command Timeout");
        }

        if (!settings.ShouldSerialize("Maximum Pool Size"))
        {
            settings.MaxPoolSize = Math.Max(PooledConnectionsMax, settings.MinPoolSize);
        }

        return settings.ConnectionString;
    }

    /// <summary>Closes the connection that keeps the write-ahead log in place.</summary>
    public void Dispose()
    {
        if (_sqlite is not null)
        {
            // A fault stays, so that it can be reported after the node has stopped.
            Array.ForEach(files.Fault is null ? _watched : [], files.Remove);
            _sqlite.Dispose();
        }
    }

    private async Task<bool> TryFlushAsync(string persistenceId, long sequenceNr)
    {
        try
        {
            return Postgres is not { } database || await PostgresEventFlush
                .TryRunAsync(database, _tables?.Schema, persistenceId, sequenceNr, default)
                .ConfigureAwait(false);
        }
        catch (NpgsqlException)
        {
            RenewConnections();
            throw;
        }
    }

    private PostgresActorTables CreateTables(ILogger logger)
    {
        var connections =
            new PostgresConnections(new(Postgres!), logger) { HaveOwnSessions = false };
        return new(new(connections), logger);
    }

    private void ConfigureOnce()
    {
        lock (_gate)
        {
            if (!_isReady)
            {
                system.Settings.InjectTopLevelFallback(Configure());
                _isReady = true;
            }
        }
    }

    private Config Configure()
    {
        if (Seat is not null)
        {
            return SeatPersistence.AddTo(system, Seat.Writer);
        }

        if (Postgres is { } postgres)
        {
            return Sql("PostgreSQL.15", postgres, _tables!.Schema, writers: 3);
        }

        if (options.DataDirectory is not { } directory)
        {
            return ConfigurationFactory.ParseString(
                $$"""
                {{Journal}}.class = "Akka.Persistence.Journal.MemoryJournal, Akka.Persistence"
                {{Snapshots}}.class =
                  "Akka.Persistence.Snapshot.MemorySnapshotStore, Akka.Persistence"
                """);
        }

        var file = Path.Combine(Path.GetFullPath(directory), FileName);

        // The driver's pool can give one connection to two threads (dotnet/efcore#39008), and ends
        // the process if it closes one during a transaction (dotnet/efcore#38854).
        var settings = new SqliteConnectionStringBuilder { DataSource = file, Pooling = false };
        _sqlite ??= new(settings.ToString());
        _sqlite.Open();

        // The read creates the write-ahead log.
        using var command = _sqlite.CreateCommand();
        command.CommandText = "PRAGMA journal_mode = WAL; SELECT count(*) FROM sqlite_schema";
        command.ExecuteNonQuery();
        _watched = [file, file + "-wal", file + "-shm"];
        Array.ForEach(_watched, path => files.Add(path));

        // A plugin must not create an empty file in the place of one that was removed.
        settings.Mode = SqliteOpenMode.ReadWrite;
        return Sql("SQLite.MS", settings.ToString(), schema: null, writers: 1);
    }

    /// <summary>
    /// Plugin settings. The replay filter is off, because it takes each start of a node for another
    /// writer and drops its events. The circuit breakers reset after 3 s instead of 30 s, so that
    /// actors return soon after their database; one log line for each try is enough.
    /// </summary>
    private static Config Sql(string provider, string connection, string? schema, int writers) =>
        ConfigurationFactory.ParseString(
            $$"""
            {{Journal}} {
              class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              plugin-id = "{{Journal}}"
              provider-name = "{{provider}}"
              connection-string = {{Quote(connection)}}
              {{SchemaSetting(schema)}}
              parallelism = {{writers}}
              replay-filter.mode = off
              recovery-event-timeout = 10s
              initialization-retry-delay = 3s
              circuit-breaker.reset-timeout = 3s
            }
            {{Snapshots}} {
              class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
              plugin-id = "{{Snapshots}}"
              provider-name = "{{provider}}"
              connection-string = {{Quote(connection)}}
              {{SchemaSetting(schema)}}
              initialization-retry-delay = 3s
              circuit-breaker.reset-timeout = 3s
            }
            """);

    private static string SchemaSetting(string? schema) =>
        schema is null ? "" : $"default.schema-name = {schema}";

    private static string Quote(string text) =>
        $"\"{System.Text.Json.JsonEncodedText.Encode(text)}\"";
}
