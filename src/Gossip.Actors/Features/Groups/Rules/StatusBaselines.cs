namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Keeps the sets of each node's last status, to complete its next partial one. They outlive the
/// status, because a node without a worker speaks only when it is asked. Forgetting them costs one
/// complete status.
/// </summary>
internal sealed class StatusBaselines
{
    /// <summary>
    /// The steps that are not shared with this node's own state, which normally are a few dozen.
    /// The limit is twice that of the progress, and keeps peers from filling the memory.
    /// </summary>
    private const int StepsMax = 256 * 1024;

    /// <summary>A node that is silent for longer has probably been replaced.</summary>
    private static readonly TimeSpan SilenceMax = WorkerSettings.TimeoutMax;

    private readonly Dictionary<Did, Baseline> _baselines = [];
    private GroupEpoch _epoch = GroupEpoch.First;

    /// <summary>
    /// Returns the status as its author has it, in memory that is shared with this node's own sets.
    /// Returns null if it is partial, and this node lacks what it leaves out.
    /// </summary>
    public GroupStatus? Complete(GroupStatus status, GroupEpoch epoch, GroupSets own, TimeSpan now)
    {
        if (status.Series == 0)
        {
            _baselines.Remove(status.Node);
            return status;
        }

        var sets = GroupSets.Of(status);
        if (status.IsPartial)
        {
            if (!_baselines.TryGetValue(status.Node, out var last) || last.Series != status.Series
                || last.Version < status.Since || last.Version > status.Version)
            {
                return null;
            }

            sets = last.Sets.Replace(status.Changed, sets);
        }

        sets = sets.SharedWith(own);
        _baselines[status.Node] =
            new(status.Series, status.Version, sets, sets.CountStepsApartFrom(own), now);
        LimitMemory(epoch, own, now);
        return sets.PutInto(status);
    }

    private void LimitMemory(GroupEpoch epoch, GroupSets own, TimeSpan now)
    {
        foreach (var (node, _) in _baselines.Where(each => now - each.Value.At > SilenceMax))
        {
            _baselines.Remove(node);
        }

        // In a new epoch, this node's own state no longer holds what it shared.
        if (!epoch.Is(_epoch))
        {
            _epoch = epoch;
            foreach (var (node, old) in _baselines.ToArray())
            {
                _baselines[node] = old with { Steps = old.Sets.CountStepsApartFrom(own) };
            }
        }

        while (_baselines.Count > WireLimits.GroupNodesMax
            || _baselines.Values.Sum(baseline => (long)baseline.Steps) > StepsMax)
        {
            _baselines.Remove(_baselines.MinBy(baseline => baseline.Value.At).Key);
        }
    }

    private sealed record Baseline(
        ulong Series, long Version, GroupSets Sets, int Steps, TimeSpan At);
}
