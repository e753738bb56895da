using System.Formats.Tar;
using System.IO.Compression;
using Gossip.Actors;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Data.Sqlite;

namespace Gossip.Tests.Releases;

/// <summary>An unpacked copy of what a release wrote; see tests/ReleaseWriter.</summary>
internal sealed class ReleaseFixture : IDisposable
{
    /// <summary>Only a test that fails waits this long.</summary>
    public static readonly TimeSpan Patience = ReleaseNode.Patience;

    private readonly TestDirectory _directory = new();
    private readonly ReleaseClock _time = new();

    /// <param name="name">The commit and the archive, such as "50a6274/sqlite".</param>
    public ReleaseFixture(string name)
    {
        using var packed = File.OpenRead(PathOf($"{name}.tar.gz"));
        using var archive = new GZipStream(packed, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _directory.Path, overwriteFiles: false);
    }

    public string DataDirectory => FileOf("data");

    /// <summary>The connection string of the PostgreSQL database, if the fixture has one.</summary>
    public string? Database { get; set; }

    /// <summary>Returns what a release read back from the store that it wrote.</summary>
    public static string[] ReportOf(string name) => File.ReadAllLines(PathOf($"{name}.txt"));

    public string FileOf(string name) => _directory.File(name);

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

    public void Dispose() => _directory.Dispose();

    private static string PathOf(string file) =>
        Path.Combine(SourceTree.Root, "tests/Gossip.Tests/Releases", file);
}
