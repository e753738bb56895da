using System.Text.Json.Serialization;

namespace Gossip.Crash;

/// <summary>The result of a <see cref="SeatRun"/>.</summary>
internal sealed record SeatReport
{
    public required int Seed { get; init; }

    public required string Builds { get; init; }

    /// <summary>The version of PostgreSQL.</summary>
    public required string Server { get; init; }

    public bool IsFaultless => Failure is null && Violated.Length == 0
        && Checks[SeatChecks.NameOf(SeatCheck.Delivery)].Passed > 0;

    /// <summary>Why the trial could not continue.</summary>
    public required string? Failure { get; init; }

    public string[] Violated => FindChecks(verdicts => verdicts.Failed > 0);

    /// <summary>The checks that had nothing to check.</summary>
    public string[] Unchecked => FindChecks(verdicts => verdicts is { Passed: 0, Failed: 0 });

    /// <summary>The number of finished faults of each kind.</summary>
    public required Dictionary<string, int> Faults { get; init; }

    public required Dictionary<string, Verdicts> Checks { get; init; }

    /// <summary>Counts and durations that are reported without a verdict.</summary>
    public required SortedDictionary<string, double> Figures { get; init; }

    /// <summary>The calls that promised nothing, by their error.</summary>
    public required SortedDictionary<string, int> FailedCalls { get; init; }

    /// <summary>The warnings and errors that the instances have logged, by wording.</summary>
    public required Dictionary<string, long> Warnings { get; init; }

    private string[] FindChecks(Func<Verdicts, bool> matches) =>
        [.. Checks.Where(check => matches(check.Value)).Select(check => check.Key)];

    /// <summary>The counts of one <see cref="SeatCheck"/>.</summary>
    internal sealed record Verdicts
    {
        public int Passed { get; init; }

        public int Failed { get; init; }

        /// <summary>The cases in which nothing was promised, such as a late cancellation.</summary>
        public int Excused { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string[]? Examples { get; init; }
    }
}
