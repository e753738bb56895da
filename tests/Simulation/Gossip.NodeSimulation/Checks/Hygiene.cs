namespace Gossip.NodeSimulation;

/// <summary>Checks that a node starts, logs and stops as it should when nothing hinders it.
/// </summary>
internal sealed class Hygiene(World world)
{
    public void CheckFailedStart(Instance instance, Exception error)
    {
        world.Trace.Add(instance.Machine.Name, "failed to start", error.Message);
        if (!world.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt))
        {
            world.Ledger.Add(new("node.start-failed", $"{instance} failed to start: {error}"));
        }
    }

    public void CheckSlowStop(Instance instance, TimeSpan requestedAt)
    {
        if (!world.Accidents.Include(FaultKinds.Slowdown, instance.Machine, requestedAt))
        {
            world.Ledger.Add(new("node.stop-hangs", $"{instance} had to be killed."));
        }
    }

    public void CheckWarning(Instance instance, string name, string text)
    {
        // A restart of the state machine can hide the damage, and no fault excuses it.
        if (text.Contains("BUG! ", StringComparison.Ordinal))
        {
            world.Ledger.Add(new("node.invariant-broken", $"{instance} logged: {text}"));
            return;
        }

        // All nodes stop at the end of a story, so a peer can be gone before it has confirmed.
        if (world.Accidents.Kinds == FaultKinds.None && name != "SoleCopiesKept"
            && !instance.Machine.IsNeighbor
            && !world.Features.Any(feature => feature.ExpectsWarning(name, text)))
        {
            world.Ledger.Add(new($"node.warning.{name}", $"{instance} logged: {text}"));
        }
    }

    /// <summary>Examines the process of a node that has shut down cleanly.</summary>
    public void CheckLeftovers(Instance instance)
    {
        var timers = instance.Process.Clock.PendingTimers.Select(TimeHooks.Describe).ToList();
        if (timers.Count > 0)
        {
            world.Ledger.Add(new(
                "node.timer-left", $"{instance} has stopped with {string.Join(", ", timers)}."));
        }

        foreach (var (error, task) in ThreadHooks.FindUnobserved(instance.Process))
        {
            world.Ledger.Add(new(
                $"node.unobserved.{error.GetType().Name}",
                $"{instance} ignored the failure of {task}: {error}"));
        }
    }
}
