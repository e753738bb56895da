using Akka.Actor;
using Akka.Configuration;
using Gossip.Actors.Storage;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Runtime;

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

    private readonly Lock _gate = new();

    /// <summary>Stays open: SQLite deletes its log when the last connection closes.</summary>
    private SqliteConnection? _sqlite;

    private string[] _watched = [];
    private bool _isReady;

    /// <summary>Whether the plugins have answered once, and so have finished starting.</summary>
    public bool HasStarted { get; set; }

    private string? Postgres => options.ActorDatabase ?? options.Database;

    /// <exception cref="GossipException">store-…: the file cannot be opened.</exception>
    public void Prepare()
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

    /// <summary>Completes when an event that the journal has written is durable.</summary>
    public Task ConfirmAsync(string persistenceId, long sequenceNr) =>
        files.CheckFolders() is { } fault ? Task.FromException(new IOException(fault))
        : Postgres is { } database
            ? PostgresEventFlush.RunAsync(database, persistenceId, sequenceNr, default)
        : Task.CompletedTask;

    /// <summary>Closes the pooled connections to the file.</summary>
    public void Dispose()
    {
        if (_sqlite is not null)
        {
            // A fault stays, so that it can be reported after the node has stopped.
            Array.ForEach(files.Fault is null ? _watched : [], files.Remove);
            _sqlite.Dispose();
            SqliteConnection.ClearPool(_sqlite);
        }
    }

    private Config Configure()
    {
        if (Postgres is { } postgres)
        {
            return Sql("PostgreSQL.15", postgres, writers: 3);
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
        var settings = new SqliteConnectionStringBuilder { DataSource = file }.ToString();
        _sqlite ??= new(settings);
        _sqlite.Open();

        // The read creates the write-ahead log.
        using var command = _sqlite.CreateCommand();
        command.CommandText = "PRAGMA journal_mode = WAL; SELECT count(*) FROM sqlite_schema";
        command.ExecuteNonQuery();
        _watched = [file, file + "-wal", file + "-shm"];
        Array.ForEach(_watched, path => files.Add(path));
        return Sql("SQLite.MS", settings, writers: 1);
    }

    /// <summary>
    /// Plugin settings. The replay filter is off, because it takes each start of a node for another
    /// writer and drops its events. The circuit breakers reset after 3 s instead of 30 s, so that
    /// actors return soon after their database; one log line for each try is enough.
    /// </summary>
    private static Config Sql(string provider, string connection, int writers) =>
        ConfigurationFactory.ParseString(
            $$"""
            {{Journal}} {
              class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              plugin-id = "{{Journal}}"
              provider-name = "{{provider}}"
              connection-string = {{Quote(connection)}}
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
              initialization-retry-delay = 3s
              circuit-breaker.reset-timeout = 3s
            }
            """);

    private static string Quote(string text) => System.Text.Json.JsonSerializer.Serialize(text);
}
