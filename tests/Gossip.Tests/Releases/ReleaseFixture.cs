using Gossip.Actors;
using Gossip.Tests.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Releases;

/// <summary>An unpacked copy of the node that a release wrote; see tests/Releases/ReleaseWriter.
/// </summary>
/// <param name="name">The commit and the archive, such as "50a6274/sqlite".</param>
internal sealed class ReleaseFixture(string name) : IDisposable
{
    /// <summary>Only a test that fails waits this long.</summary>
    public static readonly TimeSpan Patience = ReleaseNode.Patience;

    private readonly ReleaseArchive _archive = new(name);
    private readonly ReleaseClock _time = new();

    public string DataDirectory => FileOf("data");

    /// <summary>The connection string of the PostgreSQL database, if the fixture has one.</summary>
    public string? Database { get; set; }

    /// <summary>Returns what a release read back from the store that it wrote.</summary>
    public static string[] ReportOf(string name) => ReleaseArchive.ReportOf(name);

    public string FileOf(string file) => _archive.FileOf(file);

    /// <summary>Starts and stops the node, and returns what it logged about a migration.</summary>
    public async Task<string[]> ReadMigrationLogAsync()
    {
        using var log = new LoggedWarnings { Level = LogLevel.Information };
        var options = ReleaseNode.Options(DataDirectory, Database);
        await (await GossipNode.StartAsync(options, log, _time, default)).DisposeAsync();
        return log.With("migrated");
    }

    public Task<ReleaseNode> StartAsync() => ReleaseNode.StartAsync(
        ReleaseNode.Options(DataDirectory, Database) with
        {
            Times = new() { AcksTimeout = Patience, StopTimeout = Patience },
        },
        _time);

    /// <summary>Runs SQL on a SQLite file of the node, and returns the first value.</summary>
    public object? Query(string file, string sql)
    {
        using var connection = new SqliteConnection(
            $"Data Source={Path.Combine(DataDirectory, file)};Pooling=false");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    /// <summary>Waits until an actor is parked, and returns the reason.</summary>
    public static async Task<string?> ParkedAsync(ReleaseNode release, string actor)
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(release.StatusOf(actor).State == TopicActorState.Parked),
            () => $"{release.StatusOf(actor)}");
        return release.StatusOf(actor).LastError;
    }

    public void Dispose() => _archive.Dispose();
}
