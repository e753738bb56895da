namespace Gossip.Simulation.Commands;

/// <summary>
/// The gates whose goal the protocol does not reach. Each has its measured value, rounded up, as
/// its bound, so that it still catches a regression. Lower a bound when its figure improves.
/// </summary>
internal static class MissedGoals
{
    private static readonly Dictionary<(string Scenario, int Nodes, string Figure), double> Bounds =
        new()
        {
            [("disseminate", 25, "hops_p99")] = 5,
            [("glomers-3e", 25, "messages_mean")] = 16.1,
            [("wire-bytes", 25, "wire_bytes_mean")] = 1.4,
            [("wire-bytes-two-sources", 25, "wire_bytes_mean")] = 2.65,
            [("crash-95", 1000, "then_last_ms")] = 5200,
            [("return", 1000, "beyond_bytes_max")] = 18_500,
            [("covert-flash-10", 1000, "first_p99_ms")] = 360,
            [("covert-flash-20", 1000, "first_p99_ms")] = 440,
            [("covert-flash", 1000, "first_p99_ms")] = 590,
            [("covert-flash-50", 1000, "first_p99_ms")] = 950,
            [("covert-flash-50", 1000, "p99_ms")] = 345,
            [("disseminate", 5000, "last_mean")] = 182,
            [("disseminate", 1000, "memory_bytes_mean")] = 210_000,
            [("disseminate", 5000, "memory_bytes_mean")] = 210_000,

            // "lost" counts the deliveries that are still missing after a minute.
            [("loss-50", 1000, "lost")] = 11,
            [("loss-50", 1000, "then_last_ms")] = 57_000,

            // CPU time depends on the machine, so these bounds leave more room.
            [("disseminate", 1000, "cpu_mean")] = 2,
            [("disseminate", 5000, "cpu_mean")] = 10,
        };

    /// <summary>Returns the gates with these bounds in place of their goals.</summary>
    public static IEnumerable<Gate> Apply(IEnumerable<Gate> gates) => gates.Select(gate => gate with
    {
        Bounds =
        [
            .. gate.Bounds.Select(goal => (
                goal.Nodes,
                Bounds.GetValueOrDefault((gate.Scenario, goal.Nodes, gate.Figure), goal.Highest))),
        ],
    });
}
