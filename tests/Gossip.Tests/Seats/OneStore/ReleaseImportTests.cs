using Gossip.Actors;
using Gossip.Tests.Releases;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Seats;

/// <summary>Instances with one store import the shared databases that releases have written.
/// </summary>
[Slow]
[Row("G56")]
public sealed class ReleaseImportTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData("cf43580c/shared")]
    [InlineData("7d59997a/shared")]
    public async Task Everything_continues_as_in_the_release_but_in_new_seats(string name)
    {
        var lines = await ReleaseSeats.ContinueAsync(await LoadAsync(name), StartAsync);

        var report = ReleaseArchive.ReportOf(name);
        Assert.Equal(report.Where(line => !IsSeat(line)), lines.Where(line => !IsSeat(line)));
        Assert.Empty(lines.Where(IsSeat).Intersect(report));
    }

    [PostgresTheory]
    [InlineData("7d59997a/services")]
    public async Task Two_applications_keep_their_messages_consumers_actors_and_timers(string name)
    {
        var lines = await ReleaseServiceSeats.ContinueAsync(await LoadAsync(name), StartAsync);

        // Each topic has the longest retention, and each subscription continues from the furthest.
        const string Earlier = "order 5, order 6, order 7";
        var expected = ReleaseArchive.ReportOf(name).Where(l => !IsSeat(l)).Select(line => line
            .Replace("has order 8", $"has {Earlier}, order 8", StringComparison.Ordinal)
            .Replace("with order 9", "with order 10", StringComparison.Ordinal)
            .Replace("with order 6", "with order 7", StringComparison.Ordinal));
        Assert.Equal(string.Join('\n', expected), string.Join('\n', lines.Where(l => !IsSeat(l))));
    }

    private static bool IsSeat(string line) =>
        line.Contains("takes seat", StringComparison.Ordinal);

    private static Task<GossipNode> StartAsync(GossipOptions options, TimeProvider time) =>
        GossipNode.StartAsync(
            options, new(), NullLoggerFactory.Instance, time);

    private async Task<string> LoadAsync(string name)
    {
        using var archive = new ReleaseArchive(name);
        var database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(database, archive.FileOf("dump.sql"));
        return database;
    }
}
