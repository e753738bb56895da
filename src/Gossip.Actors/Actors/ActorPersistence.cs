using Akka.Actor;
using Akka.Configuration;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Configures the storage of topic actors' snapshots and events: plugins of Akka.Persistence.Sql
/// under names of their own, so that the application's stay unchanged. They start with the first
/// topic actor.
/// </summary>
internal sealed class ActorPersistence(GossipOptions options, ActorSystem system) : IDisposable
{
    public const string Journal = "akka.persistence.journal.gossip";
    public const string Snapshots = "akka.persistence.snapshot-store.gossip";
    public const string FileName = "actors.db";

    private readonly Lock _gate = new();
    private string? _sqlite;
    private bool _isReady;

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

    /// <summary>Closes the pooled connections to the file.</summary>
    public void Dispose()
    {
        if (_sqlite is not null)
        {
            using var connection = new SqliteConnection(_sqlite);
            SqliteConnection.ClearPool(connection);
        }
    }

    private Config Configure()
    {
        if ((options.ActorDatabase ?? options.Database) is { } postgres)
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

        _sqlite = new SqliteConnectionStringBuilder
        {
            DataSource = Path.Combine(Path.GetFullPath(directory), FileName),
        }.ToString();
        using var connection = new SqliteConnection(_sqlite);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA journal_mode = WAL";
        command.ExecuteNonQuery();
        return Sql("SQLite.MS", _sqlite, writers: 1);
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
