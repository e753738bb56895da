namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A node catches up over a slow link, with default settings. The seed chooses the rate, the round
/// trip and the size of the entries, so that 96 seeds cover all combinations.
/// </summary>
internal sealed class SlowLink : Scenario
{
    private const int LargestPayload = 256 * 1024;

    private static readonly int[] Kilobits = [32, 64, 128, 256, 512, 1000, 2000, 10_000];
    private static readonly int[] RoundTrips = [2, 150, 600];
    private static readonly int[] Sizes = [256, 4096, 32 * 1024, LargestPayload];

    protected override void Play(Trial trial)
    {
        var seed = Math.Abs(trial.Seed);
        var kilobits = Kilobits[seed % Kilobits.Length];
        var roundTrip = RoundTrips[seed / Kilobits.Length % RoundTrips.Length];
        var size = Sizes[seed / Kilobits.Length / RoundTrips.Length % Sizes.Length];

        // Thirty seconds of the link, in at most a few thousand entries.
        var bytes = kilobits * 125 * 30;
        size = Math.Max(size, bytes / 4000);
        var backlog = new SlowBacklog(kilobits, roundTrip, Math.Max(1, bytes / size), size);
        var result = backlog.CatchUp(trial);
        trial.Figures["ratio_max"] = result.Ratio;
        trial.Figures["ratio_mean"] = result.Ratio;
        trial.Figures[size <= 4096 ? "other_topic_ms" : "other_topic_behind_large_ms"] =
            result.OtherTopic.TotalMilliseconds;
        Broken.Unless(
            result is { Ratio: <= 1.5, Copies: 0, Disconnects: 0, Score: 0 },
            $"{backlog}: {result}");
    }
}
