namespace Gossip.Tests.Releases;

/// <summary>The current build continues to use what the hub of a release stored in SQLite.
/// </summary>
[Slow]
public sealed class ReleaseHubTests
{
    private static readonly string[] Archives = ["hub-sqlite", "hub-killed"];

    public static IEnumerable<object[]> Cases =>
        from release in HubFixture.Releases
        from archive in Archives
        from feature in HubFeatures.All.Keys
        select new object[] { $"{release}/{archive}", feature };

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_feature_continues_as_it_did_in_the_release(string archive, string feature)
    {
        using var fixture = new HubFixture(archive);

        var lines = await HubFeatures.All[feature](fixture.Hub);

        Assert.Equal(fixture.ReportOf(feature), lines);
    }
}
