namespace Gossip.Tests.Releases;

/// <summary>Writes a recurring message that was published, and one that was only declared.
/// </summary>
internal static class RecurringScenario
{
    public static async Task WriteAsync(string folder)
    {
        await RunAsync(folder, daysAgo: 5, "published");
        await RunAsync(folder, daysAgo: 3, "published", "only-declared");
    }

    private static async Task RunAsync(string folder, int daysAgo, params string[] names)
    {
        await using var release = await ReleaseNode.StartAsync(
            ReleaseNode.Options(folder), new ReleaseClock(TimeSpan.FromDays(-daysAgo)));
        foreach (var name in names)
        {
            await ReleaseRecurring.DeclareAsync(release.Node, name);
        }

        await release.Node.WaitUntilIdleAsync(ReleaseNode.Patience);
    }
}
