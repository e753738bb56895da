namespace Gossip.NodeSimulation;

/// <summary>A broken promise. The name of the check stays the same while a story shrinks.</summary>
internal sealed record Finding(string Check, string Text)
{
    /// <summary>The kinds of faults that had begun when the check failed.</summary>
    public FaultKinds After { get; init; }

    /// <summary>Whether it means that a reader cannot get an acknowledged message.</summary>
    public bool IsLoss => Check.EndsWith(".lost", StringComparison.Ordinal);

    public override string ToString() => $"{Check}: {Text}";
}

/// <summary>The checks that have failed in a run, and the situations that it has reached.</summary>
internal sealed class Ledger(Trace trace, Accidents accidents)
{
    /// <summary>The first failure of each check.</summary>
    public List<Finding> Findings { get; } = [];

    public Dictionary<string, int> Situations { get; } = [];

    public void Add(Finding finding)
    {
        if (!Findings.Exists(earlier => earlier.Check == finding.Check))
        {
            Findings.Add(finding with { After = accidents.Kinds });
            trace.Add("ledger", $"FAILED {finding.Check}", finding.Text);
        }
    }

    public void Count(Situation situation, bool hasOccurred = true)
    {
        if (hasOccurred)
        {
            Situations[situation.Text] = Situations.GetValueOrDefault(situation.Text) + 1;
        }
    }
}
