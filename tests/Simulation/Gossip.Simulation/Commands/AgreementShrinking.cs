using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Scripts;

namespace Gossip.Simulation.Commands;

/// <summary>
/// Plays seeds of <see cref="Agreement"/>, groups the failures by the rule that they break, and
/// shrinks the first seeds of each group. Many failing seeds usually have few causes.
/// </summary>
internal static class AgreementShrinking
{
    private const int ShrunkPerRule = 2;

    public static int Run(Options options, TextWriter output)
    {
        var bug = options.Mutation is { } name ? Mutation.All[name] : Mutation.None;
        var failures = Worker.Run(options with { Scenario = Agreement.Name })
            .Where(outcome => outcome.Failure is not null)
            .GroupBy(outcome => Shrinker.RuleOf(outcome.Failure!), outcome => outcome.Seed)
            .ToList();
        output.WriteLine($"{failures.Sum(seeds => seeds.Count())} of {options.Seeds} seeds fail");
        failures.ForEach(seeds => output.WriteLine(
            $"{seeds.Count()} x {seeds.Key}: {string.Join(' ', seeds.Take(20))}"));
        foreach (var seed in Enumerable.Range(0, ShrunkPerRule)
            .SelectMany(nth => failures.SelectMany(seeds => seeds.Skip(nth).Take(1))))
        {
            var least = Agreement.Shrink(Agreement.ScriptOf(options.Nodes, seed, bug), bug);
            output.WriteLine($"\n# Seed {seed}: {least?.Failure ?? "its script does not fail"}");
        }

        return failures.Count == 0 ? 0 : 1;
    }
}
