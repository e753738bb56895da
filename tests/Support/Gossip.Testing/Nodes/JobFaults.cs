using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Node.Jobs;

namespace Gossip.Tests.Nodes;

/// <summary>Makes the jobs of a node throw, until a test repairs jobs of that name.</summary>
/// <param name="prefix">Only jobs whose names begin with it fail.</param>
internal sealed class JobFaults(string prefix = "")
{
    private readonly ConcurrentDictionary<string, int> _attempts = new();
    private readonly ConcurrentDictionary<string, bool> _packageJobs = new();
    private readonly ConcurrentDictionary<string, bool> _repaired = new();
    private volatile bool _areAllRepaired;

    /// <summary>The names of all jobs that packages have started.</summary>
    public string[] PackageJobs => [.. _packageJobs.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Returns the names of a package's jobs in the architecture page.</summary>
    public static string[] ListDocumented(string package) =>
    [
        .. SourceTree.Read("docs/internals/architecture.md").Split('\n')
            .Where(row => row.StartsWith($"| {package} | `", StringComparison.Ordinal))
            .Select(row => row.Split('`')[1]).Order(StringComparer.Ordinal),
    ];

    public static string ReasonOf(string job) => $"A fault was injected into {job}.";

    public GossipDependencies AddTo(GossipDependencies parts) =>
        parts with { DecorateJob = Decorate };

    public void Repair(string job) => _repaired[job] = true;

    public void RepairAll() => _areAllRepaired = true;

    /// <summary>Waits until each failing job has been retried twice, and returns their names.
    /// </summary>
    public async Task<string[]> WaitForRetriesAsync()
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(!_attempts.IsEmpty && _attempts.Values.Min() >= 3),
            () => $"The attempts of '{prefix}' are: {string.Join(' ', _attempts)}");
        return [.. _attempts.Keys];
    }

    private Job Decorate(Job job)
    {
        if (job.Package is not null)
        {
            _packageJobs[job.Name] = true;
        }

        if (!job.Name.StartsWith(prefix, StringComparison.Ordinal))
        {
            return job;
        }

        _attempts.TryAdd(job.Name, 0);
        return job with
        {
            FirstDelay = TimeSpan.Zero,
            FirstFailure = null,
            RetryDelay = TimeSpan.FromMilliseconds(200),
            Run = stop => RunOrThrow(job, stop),
        };
    }

    private Task RunOrThrow(Job job, CancellationToken stop)
    {
        _attempts.AddOrUpdate(job.Name, 1, (_, count) => count + 1);
        return _areAllRepaired || _repaired.ContainsKey(job.Name)
            ? job.Run(stop)
            : throw new InvalidOperationException(ReasonOf(job.Name));
    }
}
