using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Remembers the workers of shared subscriptions at other nodes. A group stops listing a worker
/// whose node is silent, although its members may still be connected there. Thread-safe.
/// </summary>
/// <param name="context">The listener.</param>
/// <param name="findRun">Returns the run of a direct peer's listener, or null.</param>
internal sealed class SilentWorkers(ListenerContext context, Func<string, long?> findRun)
{
    /// <summary>A worker has left if its node is connected for this long without reporting it.
    /// </summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Node), Known> _workers = [];

    /// <summary>Returns the listed workers of a group, followed by the silent ones.</summary>
    public List<GroupWorkerStatus> AddTo(IReadOnlyList<GroupWorkerStatus> listed, string group)
    {
        using var scope = _gate.EnterScope();
        var known = _workers.Where(pair => pair.Key.Group == group).Select(p => p.Value.Worker);
        return [.. listed.UnionBy(known, worker => worker.Node)];
    }

    /// <summary>Call it several times within the timeout of a worker.</summary>
    public void Check(string topic)
    {
        var connected = context.Node.ConnectedPeersOf(topic);
        var listed = (
            from status in context.Node.Groups.List()
            where status.Topic == topic && SharedGroup.Parse(status.Name) is not null
            from worker in status.Workers
            select (Group: status.Name, Worker: worker)).ToList();
        var now = context.Time.GetTimestamp();
        using var scope = _gate.EnterScope();
        foreach (var (group, worker) in listed)
        {
            if (findRun(worker.Node) is { } run)
            {
                _workers[(group, worker.Node)] = new(worker, run) { ExpectedAt = now };
            }
        }

        foreach (var (key, known) in _workers)
        {
            known.ExpectedAt = connected.Contains(key.Node) ? known.ExpectedAt : now;
            if (findRun(key.Node) != known.Run
                || context.Time.GetElapsedTime(known.ExpectedAt) > ReportTime)
            {
                _workers.Remove(key);
            }
        }
    }

    private sealed record Known(GroupWorkerStatus Worker, long Run)
    {
        /// <summary>When it was last listed, or its node was last out of reach.</summary>
        public long ExpectedAt { get; set; }
    }
}
