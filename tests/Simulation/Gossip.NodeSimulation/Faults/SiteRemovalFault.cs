namespace Gossip.NodeSimulation;

/// <summary>
/// Removes a site from its fleet by mistake, and adds it again later. The site is cut off for the
/// seconds in "offline", so that it keeps publishing before it learns of its removal.
/// </summary>
internal sealed class SiteRemovalFault() : Fault("remove-site", FaultKinds.SiteRemoval)
{
    public override int WeightIn(Planner plan) => plan.Sites.Count > 0 ? 5 : 0;

    public override string Plan(Planner plan) =>
        $"at={plan.PickFrom(plan.Sites)} {plan.Maybe(0.6, $"offline={plan.Dice.Pick(5, 30)}")}";

    protected override void Begin(Injection fault)
    {
        var (world, site) = (fault.World, fault.Machine.Name);
        if (fault.Step.Find("offline") is { } seconds)
        {
            var hub = string.Join(',', world.Story.Members);
            var partition = Command.Parse($"partition at={site} from={hub} reset for={seconds}");
            Get(partition.Name).Inject(world, partition);
        }

        // A story that is being shortened can lack the feature.
        var fleet = world.Features.OfType<FleetFeature>().SingleOrDefault();
        fleet?.Operator.Remove(site);
        fault.UndoLater(() => fleet?.Operator.Admit(site));
    }
}
