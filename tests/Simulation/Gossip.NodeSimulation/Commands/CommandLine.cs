using System.CommandLine;
using System.Diagnostics;
using Subcommand = System.CommandLine.Command;

namespace Gossip.NodeSimulation;

/// <summary>The commands. They exit with 1 if a check fails, and with 2 for a bad story.</summary>
internal static class CommandLine
{
    private static readonly Argument<string> Source =
        new("story") { Description = "A seed, or the file of a story." };

    private static readonly Option<string[]> Features = ListOption(
        "--features",
        "Use exactly these features. Seeds add load to seats, ephemeral, akka-hosting, "
        + "stranger and disk-members, and one-store to seats.",
        Feature.CreateAll().Select(f => f.Name));

    private static readonly Option<string[]> Faults = ListOption(
        "--faults", "Use only these faults.",
        Fault.All.Select(fault => fault.Name).Append(StoryGenerator.NoFaults));

    private static readonly Option<long> From =
        new("--from") { Description = "The first seed.", DefaultValueFactory = _ => 1 };

    private static readonly Option<uint> Seeds =
        new("--seeds") { Description = "The number of seeds.", DefaultValueFactory = _ => 20 };

    private static readonly Option<uint?> Minutes = new("--minutes")
    {
        Description = "Run for this long instead, and fail if a situation never occurs.",
    };

    private static readonly Option<uint> Workers = new("--workers")
    {
        Description = "The number of seeds that run at once, at most one for each core.",
        DefaultValueFactory = _ => 1,
    };

    private static readonly Option<bool> Twice =
        new("--twice") { Description = "Run the seeds again, and compare their traces." };

    private static readonly Option<bool> Situations =
        new("--situations") { Description = "Print how often each situation occurred." };

    private static readonly Option<int> Runs = new("--runs")
    {
        Description = "The most runs to spend on shrinking a failure; 0 does not shrink.",
        DefaultValueFactory = _ => 150,
    };

    private static readonly Option<string?> Keep =
        new("--keep") { Description = "The folder for the stories and traces of failing seeds." };

    private static readonly Option<string?> Check =
        new("--check") { Description = "The check that must keep failing." };

    private static readonly Option<string?> Save =
        new("--save") { Description = "The file to which the shorter story is written." };

    public static int Invoke(string[] arguments)
    {
        RootCommand root = new("Runs whole nodes under seeded load and faults, in virtual time.")
        {
            WithAction(RunSeeds, new("run", "Run seeds, and shrink the first new failure.")
            {
                From, Seeds, Minutes, Workers, Twice, Situations, Runs, Save, Keep,
            }),
            WithAction(Replay, new("replay", "Run one story, and print its trace.") { Source }),
            WithAction(Shrink, new("shrink", "Shorten a story for as long as it fails.")
            {
                Source, Check, Runs, Save,
            }),
            WithAction(Show, new("show", "Print a story without running it.") { Source }),
        };
        try
        {
            return root.Parse(arguments).Invoke(new() { EnableDefaultExceptionHandler = false });
        }
        catch (Exception e)
            when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine(e.Message);
            return 2;
        }
    }

    public static string ToRepeat(long seed, StoryGenerator generator)
    {
        return "dotnet run -c Release --project tests/Simulation/Gossip.NodeSimulation -- "
            + $"replay {seed}"
            + Format(Features, generator.Features) + Format(Faults, generator.Faults);

        static string Format(Option option, IReadOnlyList<string> values) =>
            values.Count == 0 ? "" : $" {option.Name} {string.Join(' ', values)}";
    }

    private static bool RunSeeds(ParseResult input)
    {
        using var simulator = new Simulator();
        var campaign = new Campaign(simulator, GeneratorOf(input), Console.Out)
        {
            KeepsTraces = input.GetValue(Twice),
            FailureFolder = input.GetValue(Keep),
        };
        var minutes = input.GetValue(Minutes);
        var watch = Stopwatch.StartNew();
        campaign.RunAll(
            Enumerable.InfiniteSequence(input.GetValue(From), 1).TakeWhile((_, n) => HasMore(n)),
            (int)Math.Clamp(input.GetValue(Workers), 1, Environment.ProcessorCount));
        if (campaign.Failures is [var (seed, finding), ..] && input.GetValue(Runs) > 0)
        {
            ShrinkAndSave(input, simulator, GeneratorOf(input).Generate(seed), finding.Check);
        }

        if (minutes is not null || input.GetValue(Situations))
        {
            campaign.WriteSituations();
        }

        campaign.WriteSummary();
        var missed = minutes is null ? [] : campaign.MissedSituations.ToList();
        missed.ForEach(situation => Console.WriteLine($"This never occurred: {situation}."));
        var isRepeatable = !input.GetValue(Twice) || CompareWithSecondRun(campaign);
        return campaign.Failures.Count == 0 && missed.Count == 0 && isRepeatable;

        bool HasMore(int count) => minutes is null
            ? count < input.GetValue(Seeds)
            : watch.Elapsed.TotalMinutes < minutes;
    }

    private static bool CompareWithSecondRun(Campaign campaign)
    {
        using var other = new Simulator();
        var seeds = campaign.FindUnrepeatable(other);
        Console.WriteLine(seeds.Count == 0
            ? "All seeds gave the same trace in a second process."
            : $"These seeds gave another trace in a second process: {string.Join(' ', seeds)}.");
        return seeds.Count == 0;
    }

    private static bool Replay(ParseResult input)
    {
        using var simulator = new Simulator();
        var report = new StoryReport(simulator, Console.Out);
        return report.Replay(StoryOf(input)).Findings.Count == 0;
    }

    private static bool Shrink(ParseResult input)
    {
        using var simulator = new Simulator();
        return ShrinkAndSave(input, simulator, StoryOf(input), input.GetValue(Check)) is null;
    }

    private static Story? ShrinkAndSave(
        ParseResult input, Simulator simulator, Story story, string? check)
    {
        var report = new StoryReport(simulator, Console.Out);
        var shorter = report.Shrink(story, check, input.GetValue(Runs));
        if (shorter is not null && input.GetValue(Save) is { } file)
        {
            File.WriteAllText(file, StoryFormat.Write(shorter));
        }

        return shorter;
    }

    private static bool Show(ParseResult input)
    {
        Console.Write(StoryFormat.Write(StoryOf(input)));
        return true;
    }

    private static Story StoryOf(ParseResult input) =>
        long.TryParse(input.GetValue(Source), out var seed)
            ? GeneratorOf(input).Generate(seed)
            : Vocabulary.Check(StoryFormat.Parse(File.ReadAllText(input.GetRequiredValue(Source))));

    private static StoryGenerator GeneratorOf(ParseResult input) =>
        new(input.GetValue(Features) ?? [], input.GetValue(Faults) ?? []);

    private static Subcommand WithAction(Func<ParseResult, bool> passes, Subcommand command)
    {
        command.Add(Features);
        command.Add(Faults);
        command.SetAction(input => passes(input) ? 0 : 1);
        return command;
    }

    private static Option<string[]> ListOption(
        string name, string description, IEnumerable<string> choices) => new Option<string[]>(name)
        {
            Description = $"{description} Choose from: {string.Join(", ", choices)}.",
            HelpName = "names",
            AllowMultipleArgumentsPerToken = true,
        }.AcceptOnlyFromAmong([.. choices]);
}
