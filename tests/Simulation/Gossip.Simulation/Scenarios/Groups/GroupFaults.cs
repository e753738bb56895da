namespace Gossip.Simulation.Scenarios;

/// <summary>What a <see cref="GroupHealthScenario"/> can do to a group.</summary>
internal enum GroupFault
{
    RollingDeployment,
    SlowHandlers,
    FullDisk,
    EmptyReplacement,
    StalledReplication,
    HungHandler,
    EndlessRetries,
    FatalMessage,
    FailingReads,
    Crash,
    Restore,
    Partition,
    Retention,
    OtherTypes,
}

/// <summary>Injects faults that last until they are healed.</summary>
internal sealed class GroupFaults(GroupWorld world, GroupHealthCheck check)
{
    /// <summary>Longer than a worker takes to leave, even if no member answers it.</summary>
    private static readonly TimeSpan RestartTime = TimeSpan.FromSeconds(12);

    /// <summary>Begins a fault, and returns the action that heals it.</summary>
    public Action Inject(GroupFault fault, GroupNode node)
    {
        switch (fault)
        {
            case GroupFault.RollingDeployment:
                world.Nodes.ForEach(each =>
                    world.Time.In(each.Number * 2 * RestartTime, () => Restart(each)));
                return () => { };
            case GroupFault.SlowHandlers:
                return TurnOn(isOn => world.AreHandlersSlow = isOn);
            case GroupFault.FullDisk:
                return TurnOn(isOn => node.IsDiskFull = isOn);
            case GroupFault.EmptyReplacement:
                node.ReplaceDisk();
                node.Join();
                return TurnOn(isOn => node.FetchInterval = TimeSpan.FromSeconds(isOn ? 5 : 0));
            case GroupFault.StalledReplication:
                return TurnOn(isOn => node.FetchInterval = isOn ? TimeSpan.MaxValue : default);
            case GroupFault.HungHandler:
                return Spoil((message, isOn) => message.Hangs = isOn);
            case GroupFault.EndlessRetries:
                return Spoil((message, isOn) => message.Failures = isOn ? int.MaxValue : 0);
            case GroupFault.FatalMessage:
                return Spoil((message, isOn) => message.IsFatal = isOn);
            case GroupFault.FailingReads:
                return TurnOn(isOn => node.DoReadsFail = isOn);
            case GroupFault.Crash:
                node.Crash();
                return node.Join;
            case GroupFault.Restore:
                node.Restore();
                node.Join();
                return () => { };
            case GroupFault.Partition:
                world.Partition();
                return world.Heal;
            case GroupFault.Retention:
                DeleteUnhandled(node);
                return () => world.Nodes.ForEach(each => each.Join());
            default:
                return TurnOn(isOn =>
                {
                    world.DoTypesDiffer = isOn;
                    Restart(node);
                });
        }
    }

    private static Action TurnOn(Action<bool> set)
    {
        set(true);
        return () => set(false);
    }

    /// <summary>Publishes a message whose handler misbehaves on every node.</summary>
    private Action Spoil(Action<ModelMessage, bool> set)
    {
        world.Nodes.Find(node => node is { IsUp: true, IsDiskFull: false })?.Replica.Publish();
        var message = world.Ledger.Messages.Last();
        message.WasSpoiled = true;
        return TurnOn(isOn => set(message, isOn));
    }

    /// <summary>The only worker that returns has deleted messages that the others hold.</summary>
    private void DeleteUnhandled(GroupNode node)
    {
        world.Nodes.ForEach(each => each.Leave(shutsDown: false));
        world.Time.In(RestartTime, () =>
        {
            // Nothing would heal a pinned worker that has deleted its messages.
            node.Replica.Trim(world.IsPinned ? 0 : world.Ledger.Entries.Count);
            node.Join();
        });
    }

    private void Restart(GroupNode node)
    {
        node.Leave(shutsDown: true);
        check.RestartMinute();
        world.Time.In(RestartTime, () =>
        {
            node.Join();
            check.RestartMinute();
        });
    }
}
