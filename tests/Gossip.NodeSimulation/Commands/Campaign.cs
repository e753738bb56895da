namespace Gossip.NodeSimulation;

/// <summary>Runs many seeds, and sums up their findings, situations and speed.</summary>
internal sealed class Campaign(StoryGenerator generator, TextWriter output) : IDisposable
{
    private readonly Simulator _simulator = new();
    private readonly List<(long Seed, string Digest)> _runs = [];
    private readonly SortedDictionary<string, List<long>> _seedsByCheck =
        new(StringComparer.Ordinal);

    private readonly Dictionary<string, int> _situations =
        Situation.All.ToDictionary(situation => situation.Text, _ => 0);

    private TimeSpan _virtualTime;
    private TimeSpan _cpuTime;

    /// <summary>The findings that no known fault explains.</summary>
    public List<(long Seed, Finding Finding)> Failures { get; } = [];

    public IEnumerable<string> MissedSituations =>
        _situations.Where(count => count.Value == 0).Select(count => count.Key);

    public void Run(long seed)
    {
        var outcome = _simulator.Run(generator.Generate(seed));
        _runs.Add((seed, outcome.Digest));
        _virtualTime += outcome.VirtualTime;
        _cpuTime += outcome.CpuTime;
        foreach (var (situation, count) in outcome.Situations)
        {
            _situations[situation] += count;
        }

        var unexpected = SavedStories.FindUnexpected(outcome);
        foreach (var finding in outcome.Findings)
        {
            var label = unexpected.Contains(finding) ? finding.Check : $"{finding.Check} (known)";
            _seedsByCheck.TryAdd(label, []);
            _seedsByCheck[label].Add(seed);
        }

        foreach (var finding in unexpected)
        {
            output.WriteLine($"Seed {seed} ({outcome.Faults}) fails {finding}");
            Failures.Add((seed, finding));
        }

        if (unexpected.Count > 0)
        {
            output.WriteLine($"  Repeat it with: {CommandLine.ToRepeat(seed, generator)}");
        }
    }

    /// <summary>
    /// Runs the seeds again in another process, and returns those whose traces differ. The order
    /// is reversed, which shows whether a run depends on those before it.
    /// </summary>
    public List<long> FindUnrepeatable()
    {
        using var other = new Simulator();
        return
        [
            .. from run in Enumerable.Reverse(_runs)
               where other.Run(generator.Generate(run.Seed)).Digest != run.Digest
               select run.Seed,
        ];
    }

    public void WriteSituations()
    {
        foreach (var (text, count) in _situations.OrderBy(s => s.Key, StringComparer.Ordinal))
        {
            output.WriteLine($"{count,8} {text}");
        }
    }

    public void WriteSummary()
    {
        foreach (var (check, seeds) in _seedsByCheck)
        {
            output.WriteLine($"{seeds.Count,8} {check}, first in {string.Join(' ', seeds.Take(8))}");
        }

        output.WriteLine(
            $"{_runs.Count} seeds ran, and {Failures.DistinctBy(f => f.Seed).Count()} failed. "
            + $"They simulated {_virtualTime.TotalSeconds:F0} s in {_cpuTime.TotalSeconds:F0} s "
            + $"of CPU time, which is {_virtualTime / _cpuTime:F0} times real time.");
    }

    public void Dispose() => _simulator.Dispose();
}
