namespace Gossip.Tests.Releases;

/// <summary>The current build continues the recurring messages of a release.</summary>
[Slow]
public sealed class ReleaseRecurringTests
{
    [Theory]
    [InlineData("cf43580c/recurring")]
    [InlineData("7d59997a/recurring")]
    public async Task Each_missed_occurrence_is_published_once(string name)
    {
        using var archive = new ReleaseArchive(name);

        var lines = await ReleaseRecurring.ContinueAsync(archive.Folder);

        Assert.Equal(ReleaseArchive.ReportOf(name), lines);
    }
}
