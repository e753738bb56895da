namespace Gossip.NodeSimulation;

/// <summary>The result of a run. Equal digests mean that two runs went the same way.</summary>
internal sealed record Outcome(IReadOnlyList<Finding> Findings, string Digest)
{
    public IReadOnlyDictionary<string, int> Situations { get; init; } =
        new Dictionary<string, int>();

    public IReadOnlyList<string> Trace { get; init; } = [];

    public TimeSpan VirtualTime { get; init; }

    public TimeSpan CpuTime { get; init; }

    public bool Fails(string check) => Findings.Any(finding => finding.Check == check);
}
