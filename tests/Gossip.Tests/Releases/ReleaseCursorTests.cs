namespace Gossip.Tests.Releases;

/// <summary>The current build accepts the cursors with branches that a release issued.</summary>
[Slow]
public sealed class ReleaseCursorTests
{
    [Theory]
    [InlineData("cf43580c/cursors")]
    [InlineData("7d59997a/cursors")]
    public async Task Only_the_cursor_of_a_lost_branch_repeats_its_log(string name)
    {
        using var archive = new ReleaseArchive(name);

        var lines = await ReleaseCursors.ContinueAsync(archive.Folder);

        Assert.Equal(ReleaseArchive.ReportOf(name), lines);
    }
}
