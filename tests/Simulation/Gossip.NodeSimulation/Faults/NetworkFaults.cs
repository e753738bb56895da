namespace Gossip.NodeSimulation;

/// <summary>
/// Separates machines from those in "from". Packets vanish in both directions, or only in the one
/// that "only" names. With "reset", open connections fail at once instead of timing out.
/// </summary>
internal sealed class PartitionFault() : Fault("partition", FaultKinds.Partition)
{
    public override int WeightIn(Planner plan) => 4;

    public override string Plan(Planner plan)
    {
        var dice = plan.Dice;
        var side = plan.Nodes.Count > 3 && dice.Chance(0.3)
            ? dice.PickSeveral(plan.Nodes, 2)
            : [plan.PickFrom(plan.Nodes)];
        var others = dice.PickSeveral(
            plan.Nodes.Except(side), dice.Chance(0.3) ? 1 : plan.Nodes.Count);
        var manner = dice.Pick("", "", "reset", "reset", "only=in", "only=out");
        return $"at={string.Join(',', side)} from={string.Join(',', others)} {manner}";
    }

    protected override bool IsHarmlessIn(Story story) => story.HasLink;

    protected override void Begin(Injection fault)
    {
        var (network, own) = (fault.World.Network, fault.Machine.Hardware);
        var others = fault.Step.List("from").Select(fault.World.GetMachine).ToList();
        fault.Involve(others);
        fault.World.Separations.RecordRouteFault(fault);
        List<Route> routes = [];
        foreach (var other in others.Select(machine => machine.Hardware))
        {
            routes.AddRange(fault.Step.Find("only") switch
            {
                "in" => [network.GetRoute(other, own)],
                "out" => [network.GetRoute(own, other)],
                _ => [network.GetRoute(other, own), network.GetRoute(own, other)],
            });
            if (fault.Step.Has("reset"))
            {
                network.ResetConnections(own, other);
            }
        }

        routes.ForEach(route => route.Cut());
        fault.UndoLater(() => routes.ForEach(route => route.Heal()));
    }
}

/// <summary>Delays the packets between a machine and all others by the seconds in "by".</summary>
internal sealed class DelayFault() : Fault("delay", FaultKinds.Delay)
{
    public override string Plan(Planner plan) =>
        $"{base.Plan(plan)} by={plan.Dice.Pick(0.05, 0.3, 1, 2.5)}";

    protected override bool IsHarmlessIn(Story story) => story.HasNoRoutes;

    protected override void Begin(Injection fault)
    {
        var (network, own) = (fault.World.Network, fault.Machine.Hardware);
        var delay = fault.Step.Duration("by");
        var routes = fault.World.Machines.Select(other => other.Hardware)
            .SelectMany(peer => new[] { network.GetRoute(own, peer), network.GetRoute(peer, own) })
            .Distinct()
            .ToList();
        fault.World.Separations.RecordRouteFault(fault);
        routes.ForEach(route => route.Delay += delay);
        fault.UndoLater(() => routes.ForEach(route => route.Delay -= delay));
    }
}
