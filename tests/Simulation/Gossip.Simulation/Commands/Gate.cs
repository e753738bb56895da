namespace Gossip.Simulation.Commands;

/// <summary>A figure of a scenario, and how high it may be by number of nodes.</summary>
internal sealed record Gate(
    string Scenario, string Figure, params (int Nodes, double Highest)[] Bounds)
{
    private static readonly int[] Sizes = [25, 100, 1000, 5000];

    /// <summary>
    /// Every gate that can be played. Those of crashes, loss and attacks are for 1,000 nodes.
    /// </summary>
    public static IReadOnlyList<Gate> All { get; } =
    [
        Of("disseminate", "copies_mean", 1.1, 1.1, 1.1, 1.1),
        Of("disseminate", "first_copies_mean", 4.5, 4.5, 4.5, 4.5),
        Of("disseminate", "first_copies_max", 12, 12, 12, 12),
        Of("disseminate", "hops_p99", 4, 6, 8, 10),
        Of("disseminate", "p50_ms", 50, 65, 95, 115),
        Of("disseminate", "p99_ms", 80, 100, 130, 150),
        Of("disseminate", "last_mean", 90, 110, 150, 175),
        Of("disseminate", "lost", 0, 0, 0, 0),
        .. At([1000, 5000], "disseminate",
            ("idle_bytes_mean", 1000), ("memory_bytes_mean", 200_000), ("cpu_mean", 1)),
        .. At([25], "glomers-3d",
            ("messages_mean", 22), ("stable_p50_ms", 250), ("stable_ms", 350)),
        .. At([25], "glomers-3e",
            ("messages_mean", 15), ("stable_p50_ms", 250), ("stable_ms", 400)),
        .. At([25], "wire-bytes", ("lost", 0), ("wire_bytes_mean", 1.25)),
        .. At([25], "wire-bytes-two-sources", ("lost", 0), ("wire_bytes_mean", 2.3)),
        .. At([25, 100], "at-once", ("lost", 0)),
        .. At([25, 100, 1000], "stall", ("lost", 0), ("others_dropped", 0)),
        Of("rounds-alone", "intervals_max", 5, 7, 10, 13),
        Of("rounds-failing", "intervals_max", 12.5, 17.5, 25, 32.5),
        .. At([8, 16, 32, 64, 128, 256, 512], "rounds-alone", ("lost", 0), ("c_max", 1)),
        .. At([1000], "two-sources", ("lost", 0), ("copies_mean", 2.05)),
        .. At([1000], "disseminate", ("then_p99_ms", 300), ("then_second_p99_ms", 180)),
        .. At([1000], "two-sources", ("then_p99_ms", 180), ("then_second_p99_ms", 150)),
        .. At([1000], "crash-30",
            ("lost", 0), ("then_p99_ms", 450), ("then_second_p99_ms", 190)),
        .. At([1000], "crash-50",
            ("lost", 0), ("then_p99_ms", 650), ("then_second_p99_ms", 240)),
        .. At([1000], "crash-80", ("lost", 0), ("then_last_ms", 5000)),
        .. At([1000], "crash-90", ("lost", 0), ("then_last_ms", 5000)),
        .. At([1000], "crash-95", ("lost", 0), ("then_last_ms", 5000)),
        .. At([1000], "loss-5", ("lost", 0), ("then_p99_ms", 2.5 * 130)),
        .. At([1000], "loss-5-two-sources", ("lost", 0), ("then_p99_ms", 1.3 * 130)),
        .. At([1000], "loss-20", ("lost", 0), ("then_late_mean", 0.5), ("then_last_ms", 5000)),
        .. At([1000], "loss-50", ("lost", 0), ("then_last_ms", 20_000)),
        .. At([100], "halves", ("lost", 0), ("behind", 0), ("intervals_max", 12)),
        .. At([1000], "return", ("lost", 0), ("beyond_bytes_max", 16_000)),
        .. At([1000], "return-wiped", ("lost", 0), ("back_ms", 5000)),
        .. At([1000], "covert-flash-10", ("lost", 0), ("first_p99_ms", 350), ("p99_ms", 260)),
        .. At([1000], "covert-flash-20", ("lost", 0), ("first_p99_ms", 420), ("p99_ms", 260)),
        .. At([1000], "covert-flash", ("lost", 0), ("first_p99_ms", 550), ("p99_ms", 260)),
        .. At([1000], "covert-flash-50", ("lost", 0), ("first_p99_ms", 750), ("p99_ms", 260)),
    ];

    private static Gate Of(string scenario, string figure, params double[] bounds) =>
        new(scenario, figure, [.. Sizes.Zip(bounds)]);

    private static IEnumerable<Gate> At(
        int[] nodes, string scenario, params (string Figure, double Highest)[] gates) =>
        gates.Select(gate => new Gate(
            scenario, gate.Figure, [.. nodes.Select(count => (count, gate.Highest))]));
}
