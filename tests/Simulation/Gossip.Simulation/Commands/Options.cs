using System.Globalization;

namespace Gossip.Simulation.Commands;

/// <summary>What is asked of the simulator, as the command line says it.</summary>
internal sealed record Options
{
    public const string Usage = """
        usage: Gossip.Simulation
                 [--scenario faults|lossy|links|line|fork|stale|two-faced|stale-restore|policy|
                             agreement|disseminate]
                 [--nodes N] [--seeds A..B] [--processes P] [--twice] [--trace] [--json]
                 [--mutation possession-before-commit|clock-from-peer|arrival-closure|reused-number]
               Gossip.Simulation --shrink SEED [--scenario S] [--nodes N] [--mutation M]
               Gossip.Simulation --shrink-failures [--nodes N] [--seeds A..B]
               Gossip.Simulation --file SCRIPT
               Gossip.Simulation --kept
               Gossip.Simulation --gates [--nodes N] [--seeds A..B] [--json]
          --twice       plays each seed twice and compares the traces
          --mutation    puts a bug in, and looks for the first seed that finds it
          --shrink      leaves of a failing schedule what it takes to fail; prints a script
          --shrink-failures
                        plays seeds of agreement, and shrinks the first that break each rule
          --file        plays a script
          --kept        plays every seed that ever failed
          --gates       prints how entries spread in networks of up to N nodes, with the bounds
        """;

    private const int NodesUnlessSaid = 5;
    private const int LastUnlessSaid = 100;
    private const int NodesMax = 5000;

    public string Scenario { get; init; } = "faults";

    public int Nodes { get; init; } = NodesUnlessSaid;

    public int First { get; init; } = 1;

    public int Last { get; init; } = LastUnlessSaid;

    /// <summary>1 for this process alone.</summary>
    public int Processes { get; init; } = Environment.ProcessorCount;

    public string? Mutation { get; init; }

    public int? Shrink { get; init; }

    public bool ShrinksFailures { get; init; }

    public string? File { get; init; }

    public bool IsKept { get; init; }

    public bool IsGates { get; init; }

    public bool IsTwice { get; init; }

    public bool IsTraced { get; init; }

    public bool IsJson { get; init; }

    /// <summary>Plays the seeds that a parent process names.</summary>
    public bool IsWorker { get; init; }

    /// <summary>A worker dies there: to see that its parent tells.</summary>
    public int? DieAt { get; init; }

    public int Seeds => Last - First + 1;

    /// <exception cref="FormatException">Says what was not understood.</exception>
    public static Options Read(string[] args)
    {
        var options = new Options();
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            (options, var isFlag) = options.With(args[i], value);
            i += isFlag ? 0 : 1;
        }

        return options;
    }

    private (Options Options, bool IsFlag) With(string name, string value) => name switch
    {
        "--json" => (this with { IsJson = true }, true),
        "--trace" => (this with { IsTraced = true }, true),
        "--twice" => (this with { IsTwice = true }, true),
        "--kept" => (this with { IsKept = true }, true),
        "--shrink-failures" => (this with { ShrinksFailures = true }, true),
        "--gates" => (
            this with
            {
                IsGates = true,
                Nodes = Nodes == NodesUnlessSaid ? 1000 : Nodes,
                Last = Last == LastUnlessSaid ? 4 : Last,
            },
            true),
        "--worker" => (this with { IsWorker = true }, true),
        "--scenario" when Scenarios.Scenario.All.ContainsKey(value) =>
            (this with { Scenario = value }, false),
        "--mutation" when Simulation.Mutation.All.ContainsKey(value) =>
            (this with { Mutation = value }, false),
        "--nodes" => (this with { Nodes = Number(value, 2, NodesMax) }, false),
        "--processes" or "--threads" => (this with { Processes = Number(value, 1, 64) }, false),
        "--shrink" => (this with { Shrink = Number(value, 0, int.MaxValue - 1) }, false),
        "--die-at" => (this with { DieAt = Number(value, 0, int.MaxValue - 1) }, false),
        "--file" when value.Length > 0 => (this with { File = value }, false),
        "--seeds" => (WithSeeds(value), false),
        _ => throw new FormatException($"not understood: {name} {value}"),
    };

    private Options WithSeeds(string value)
    {
        var ends = value.Split("..");
        var first = Number(ends[0], 0, int.MaxValue - 1);
        return this with { First = first, Last = Number(ends[^1], first, int.MaxValue - 1) };
    }

    private static int Number(string text, int min, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max
            ? number
            : throw new FormatException($"not understood: '{text}', expected {min} to {max}");
}
