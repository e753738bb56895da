using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Runtime;

namespace Gossip.Tests.Nodes;

/// <summary>Makes every job of a node throw, until a test repairs jobs of that name.</summary>
internal sealed class JobFaults
{
    private readonly ConcurrentDictionary<string, bool> _repaired = new();
    private volatile bool _areAllRepaired;

    public static string ReasonOf(string job) => $"A fault was injected into {job}.";

    public GossipDependencies AddTo(GossipDependencies parts) =>
        parts with { DecorateJob = Decorate };

    public void Repair(string job) => _repaired[job] = true;

    public void RepairAll() => _areAllRepaired = true;

    private Job Decorate(Job job) => job with
    {
        FirstDelay = TimeSpan.Zero,
        FirstFailure = null,
        RetryDelay = TimeSpan.FromMilliseconds(200),
        Run = stop => _areAllRepaired || _repaired.ContainsKey(job.Name)
            ? job.Run(stop)
            : throw new InvalidOperationException(ReasonOf(job.Name)),
    };
}
