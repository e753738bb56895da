namespace Gossip.Tests.Lifecycle;

/// <summary>Runs a node in a process whose heap is limited to 200 MB.</summary>
[Row("G55")]
[Slow]
public sealed class HeapLimitTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-heap-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public Task A_flood_of_publishes_is_refused_at_once() => RunAsync(groups: 0);

    [Fact]
    public Task Ten_groups_with_failing_messages_and_a_flood_fit() => RunAsync(groups: 10);

    private async Task RunAsync(int groups)
    {
        using var process = new LimitedProcess(["flood", _folder, $"{groups}"], 200_000_000);

        await process.AssertExitAsync(0);

        Assert.Matches(@"Memory: 19\d MiB", process.Output);
        Assert.Matches(@"Accepted: \d{2,}, refused: [1-9]", process.Output);
        Assert.Contains("Missing: 0", process.Output);
        Assert.Contains("Out of memory: 0", process.Output);
    }
}
