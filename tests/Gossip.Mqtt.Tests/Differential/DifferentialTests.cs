using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>
/// Runs seeded scripts against Mosquitto, one node and two nodes. All three must give the results
/// of the same model, which leaves a choice only where MQTT does. <c>GOSSIP_MQTT_SEEDS</c> selects
/// other seeds, such as <c>17,40</c> or <c>1..2000</c>.
/// </summary>
[Slow]
[Row("G36")]
public sealed class DifferentialTests
{
    private const int SeedsAtOnce = 24;
    private const int FailuresInFull = 10;

    [ShellFact($"test -x {Mosquitto.Program}")]
    public async Task Clients_see_the_same_at_Mosquitto_at_one_node_and_at_two_nodes()
    {
        using var mosquitto =
            await Mosquitto.StartAsync($"message_size_limit {Note.PayloadBytesMax}");
        var limited = Brokers.Defaults with { MaxPayloadBytes = Note.PayloadBytesMax };
        await using var one = await Brokers.StartAsync(1, limited);
        await using var two = await Brokers.StartAsync(2, limited);
        Target[] targets =
        [
            new("Mosquitto", [mosquitto.Address], Deviations.Mosquitto),
            new("one node", [one[0].Addresses[0]], Deviations.None),
            new("two nodes", [two[0].Addresses[0], two[1].Addresses[0]], Deviations.None),
        ];
        ConcurrentBag<Failure> failures = [];

        var options = new ParallelOptions { MaxDegreeOfParallelism = SeedsAtOnce };
        var seeds = SeedRanges.Read("GOSSIP_MQTT_SEEDS", "1..24");
        await Parallel.ForEachAsync(seeds, options, async (seed, _) =>
        {
            var script = new ScriptWriter(seed).Write();
            var outcomes = await Task.WhenAll(targets.Select(t => ScriptRun.RunAsync(script, t)));
            foreach (var outcome in outcomes.Where(outcome => outcome.Disagreement is not null))
            {
                failures.Add(new(script, outcome, Reference: outcomes[0]));
            }
        });

        Assert.True(failures.IsEmpty, string.Join('\n', [
            .. failures.OrderBy(failure => failure.Script.Seed).Select(failure => failure.Summary),
            .. failures.OrderBy(failure => failure.Outcome.Trace.Length).Take(FailuresInFull)
                .Select(failure => failure.Details)]));
    }

    private sealed record Failure(Script Script, Outcome Outcome, Outcome Reference)
    {
        public string Summary =>
            $"Seed {Script.Seed}, {Outcome.Target.Name}, {Outcome.Disagreement}";

        public string Details => $"""

            ==== {Summary}
            {Script}
            ---- The trace of {Outcome.Target.Name}
            {Outcome.Trace}
            ---- The trace of {Reference.Target.Name}
            {Reference.Trace}
            """;
    }
}
