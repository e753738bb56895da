using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>An unpacked copy of the hub and the site that a release wrote.</summary>
/// <param name="name">The commit and the archive, such as "e742d7bf/hub-sqlite".</param>
internal sealed class HubFixture(string name) : IDisposable
{
    private readonly ReleaseArchive _archive = new(name);
    private string? _database;

    /// <summary>The commits of the releases that have written a hub.</summary>
    public static IReadOnlyList<string> Releases { get; } =
        ["e742d7bf", "56e5b473", "cf43580c", "7d59997a"];

    public ReleaseHub Hub => field ??= new(_archive.Folder, _database);

    /// <summary>Unpacks an archive, and loads its dump into a new database.</summary>
    public static async Task<HubFixture> LoadAsync(string name, PostgresServer server)
    {
        var fixture = new HubFixture(name) { _database = await server.CreateDatabaseAsync() };
        await PostgresDump.LoadAsync(fixture._database, fixture._archive.FileOf("dump.sql"));
        return fixture;
    }

    /// <summary>Returns the lines that the release reported when it continued a feature.</summary>
    public List<string> ReportOf(string feature)
    {
        var prefix = $"{feature}: ";
        var lines = ReleaseArchive.ReportOf(name)
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..])
            .ToList();
        return lines.Count > 0
            ? lines
            : throw new InvalidOperationException($"The report of {name} lacks '{feature}'.");
    }

    public void Dispose() => _archive.Dispose();
}
