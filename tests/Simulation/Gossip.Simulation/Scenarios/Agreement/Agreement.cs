using System.Text.Json;
using Gossip.Simulation.Scripts;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Draws every operation that changes rights, entries or entities, together with partitions,
/// crashes and restores. In the end, all members must agree: see <see cref="AgreementCheck"/>.
/// </summary>
internal sealed class Agreement : Scenario
{
    public const string Name = "agreement";

    /// <summary>Enough to try twice to drop each single operation of a seed.</summary>
    private const int ShrinkTriesMax = 150;

    /// <summary>Plays operations that a seed has drawn, or that somebody has written.</summary>
    /// <returns>How often each occurrence happened, by <see cref="FigureOf"/>.</returns>
    /// <exception cref="BrokenException">Lists the operations and the state of each node.
    /// </exception>
    public static IReadOnlyDictionary<string, double> Play(Script script, Mutation mutation)
    {
        var settings = AgreementSettings.Read(script.Lines, out var operations);
        var trial = new Trial(settings.Nodes, settings.Seed, mutation);
        Play(trial, settings, _ => operations, []);
        return trial.Figures;
    }

    /// <summary>The operations of a seed. Each depends on the state that the last one left.
    /// </summary>
    public static Script ScriptOf(int nodes, int seed, Mutation mutation)
    {
        var draw = new OperationDraw(nodes, seed);
        var drawn = new List<string>();
        FailureOf(() => Play(new(nodes, seed, mutation), draw.Settings, draw.For, drawn));
        return new([.. draw.Settings.Lines], [.. drawn]);
    }

    /// <summary>Drops operations while the same rule breaks. Null if none breaks.</summary>
    public static Shrunk? Shrink(Script script, Mutation mutation) =>
        new Shrinker(mutation, _ => { }, ShrinkTriesMax) { Play = fewer => Play(fewer, mutation) }
            .Shrink(script);

    /// <summary>The name under which the report counts an occurrence.</summary>
    public static string FigureOf(Occurrence occurrence) =>
        JsonNamingPolicy.SnakeCaseLower.ConvertName(occurrence.ToString());

    protected override void Play(Trial trial)
    {
        var draw = new OperationDraw(trial.Nodes, trial.Seed);
        Play(trial, draw.Settings, draw.For, []);
    }

    private static void Play(
        Trial trial, AgreementSettings settings,
        Func<AgreementWorld, IEnumerable<string>> operations, List<string> played)
    {
        using var world = new AgreementWorld(settings, trial.Mutation);
        trial.In(world.Cluster);
        var stage = new OperationStage(world);
        var failure = FailureOf(() =>
        {
            foreach (var line in operations(world))
            {
                played.Add(line);
                stage.Do(line);
            }

            OccurrenceCount.Add(world, AgreementEnding.Reach(world));
        });

        // A count of 0 shows a gap in the draws. Operators' steps are listed only if needed.
        foreach (var occurrence in Enum.GetValues<Occurrence>()
            .Where(kind => kind < Occurrence.MemberConfirmed).Union(world.Occurred.Keys))
        {
            trial.Figures[FigureOf(occurrence)] = world.Occurred.GetValueOrDefault(occurrence);
        }

        if (failure is not null)
        {
            throw new BrokenException($"{failure}\n{AgreementReport.Of(world)}");
        }
    }
}
