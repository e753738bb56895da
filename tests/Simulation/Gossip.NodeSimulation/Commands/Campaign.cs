using System.Collections.Concurrent;

namespace Gossip.NodeSimulation;

/// <summary>Runs many seeds, and sums up their findings, situations and speed.</summary>
internal sealed class Campaign(Simulator simulator, StoryGenerator generator, TextWriter output)
{
    private const int SeedsPerReport = 50;

    private readonly List<(long Seed, Outcome Outcome)> _runs = [];
    private readonly SortedDictionary<string, List<long>> _seedsByCheck =
        new(StringComparer.Ordinal);

    private readonly Dictionary<string, int> _situations =
        Situation.All.ToDictionary(situation => situation.Text, _ => 0);

    private TimeSpan _virtualTime;
    private TimeSpan _cpuTime;

    /// <summary>Whether <see cref="FindUnrepeatable"/> can show where two traces differ.</summary>
    public bool KeepsTraces { get; init; }

    /// <summary>The folder that gets the story and the trace of each failing seed.</summary>
    public string? FailureFolder { get; init; }

    /// <summary>The findings that no known fault explains.</summary>
    public List<(long Seed, Finding Finding)> Failures { get; } = [];

    public IEnumerable<string> MissedSituations =>
        from count in _situations
        where count.Value == 0
            && (generator.HasDiskMembers || count.Key != OneStoreClient.Refused.Text)
        select count.Key;

    public void Run(long seed) => Add(seed, simulator.Run(generator.Generate(seed)));

    /// <summary>Runs the seeds in several processes, each of which takes the next one.</summary>
    public void RunAll(IEnumerable<long> seeds, int workers)
    {
        var queue = Partitioner.Create(seeds, EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(queue.GetPartitions(workers), share =>
        {
            using var worker = new Simulator();
            while (share.MoveNext())
            {
                var outcome = worker.Run(generator.Generate(share.Current));
                lock (_runs)
                {
                    Add(share.Current, outcome);
                    if (_runs.Count % SeedsPerReport == 0)
                    {
                        output.WriteLine($"{_runs.Count} seeds have run.");
                    }
                }
            }
        });
    }

    /// <summary>
    /// Runs the seeds again in another process, and returns those whose traces differ. The order
    /// is reversed, which shows whether a run depends on those before it.
    /// </summary>
    public List<long> FindUnrepeatable(Simulator other)
    {
        List<long> seeds = [];
        foreach (var (seed, first) in Enumerable.Reverse(_runs))
        {
            var second = other.Run(generator.Generate(seed));
            if (second.Digest != first.Digest)
            {
                seeds.Add(seed);
                var common = first.Trace.Zip(second.Trace, string.Equals).TakeWhile(e => e).Count();
                output.WriteLine($"The traces of seed {seed} differ after:");
                WriteLines(" ", first.Trace.Take(common).TakeLast(5));
                WriteLines("<", first.Trace.Skip(common).Take(3));
                WriteLines(">", second.Trace.Skip(common).Take(3));
            }
        }

        return seeds;

        void WriteLines(string mark, IEnumerable<string> lines) =>
            output.Write(string.Concat(lines.Select(line => $"{mark} {line}\n")));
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
            var first = string.Join(' ', seeds.Take(8));
            output.WriteLine($"Seeds that fail {check}: {seeds.Count} (first: {first})");
        }

        output.WriteLine(
            $"{_runs.Count} seeds ran, and {Failures.DistinctBy(f => f.Seed).Count()} failed. "
            + $"They simulated {_virtualTime.TotalSeconds:F0} s in {_cpuTime.TotalSeconds:F0} s "
            + $"of CPU time, which is {_virtualTime / _cpuTime:F0} times real time.");
    }

    private void Add(long seed, Outcome outcome)
    {
        _runs.Add((seed, KeepsTraces ? outcome : outcome with { Trace = [] }));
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
            var faults = Fault.All.Where(fault => finding.After.HasFlag(fault.Kind))
                .Select(fault => fault.Name)
                .DefaultIfEmpty("no fault");
            output.WriteLine($"Seed {seed} (after {string.Join(',', faults)}) fails {finding}");
            Failures.Add((seed, finding));
        }

        if (unexpected.Count > 0)
        {
            output.WriteLine($"  Repeat it with: {CommandLine.ToRepeat(seed, generator)}");
        }

        if (FailureFolder is not null && outcome.Findings.Count > 0)
        {
            var path = Path.Combine(Directory.CreateDirectory(FailureFolder).FullName, $"{seed}");
            File.WriteAllText($"{path}.story", StoryFormat.Write(generator.Generate(seed)));
            File.WriteAllLines($"{path}.log", outcome.Trace);
        }
    }
}
