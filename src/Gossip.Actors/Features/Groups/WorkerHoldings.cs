namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Finds out whether a group's workers can read an entry that this node holds. Each node applies
/// retention by itself, and never fetches again what it has deleted. It serves one call, and is not
/// thread-safe.
/// </summary>
internal sealed class WorkerHoldings(TopicId topic, Did self, Did[] workers, IPeerFloors peers)
{
    private readonly Dictionary<(Did, LogId), long> _floors = [];
    private readonly HashSet<Did> _silent = [];

    public bool HasWorkers => workers.Length > 0;

    /// <summary>One worker is enough, because the others leave the bucket to it.</summary>
    public async Task<bool> CanAnyWorkerReadAsync(Dot entry, CancellationToken stop)
    {
        if (workers.Contains(self))
        {
            return true;
        }

        foreach (var worker in workers)
        {
            var floor = await FloorOfAsync(worker, entry.Log, stop).ConfigureAwait(false);
            if (floor > 0 && floor <= entry.Seq)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether every node that may run the next worker confirms that it has not deleted an entry.
    /// </summary>
    /// <param name="entry">The entry.</param>
    /// <param name="lastWorker">The node of an earlier worker, which need not be a member.</param>
    /// <param name="stop">Cancels the questions.</param>
    public async Task<bool> CanNextWorkerReadAsync(
        Dot entry, Did lastWorker, CancellationToken stop)
    {
        foreach (var node in peers.KeepersOf(topic).Union(peers.KnownMembers).Union([lastWorker]))
        {
            if (node != self
                && (await FloorOfAsync(node, entry.Log, stop).ConfigureAwait(false) is not { } floor
                    || floor > entry.Seq))
            {
                return false;
            }
        }

        return true;
    }

    private async Task<long?> FloorOfAsync(Did peer, LogId log, CancellationToken stop)
    {
        if (_floors.TryGetValue((peer, log), out var known))
        {
            return known;
        }

        if (!_silent.Contains(peer)
            && await peers.FloorOfAsync(peer, topic, log, stop).ConfigureAwait(false) is { } floor)
        {
            _floors[(peer, log)] = floor;
            return floor;
        }

        _silent.Add(peer);
        return null;
    }
}
