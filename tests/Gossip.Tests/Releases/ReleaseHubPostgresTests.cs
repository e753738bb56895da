using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>The current build continues to use what the hub of a release stored in PostgreSQL.
/// </summary>
[Slow]
public sealed class ReleaseHubPostgresTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    public static IEnumerable<object[]> Cases =>
        from release in HubFixture.Releases
        from feature in HubFeatures.All.Keys
        select new object[] { $"{release}/hub-postgres", feature };

    [PostgresTheory]
    [MemberData(nameof(Cases))]
    public async Task A_feature_continues_as_it_did_in_the_release(string archive, string feature)
    {
        using var fixture = await HubFixture.LoadAsync(archive, server);

        var lines = await HubFeatures.All[feature](fixture.Hub);

        Assert.Equal(fixture.ReportOf(feature), lines);
    }
}
