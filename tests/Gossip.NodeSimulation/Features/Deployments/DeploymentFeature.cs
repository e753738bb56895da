namespace Gossip.NodeSimulation;

/// <summary>
/// A way of running the members, without steps of its own. A story has at most one, apart from
/// <see cref="AkkaHostingFeature"/> and <see cref="StrangerFeature"/>.
/// </summary>
internal abstract class DeploymentFeature : Feature
{
    public override void Plan(Planner plan)
    {
    }

    public override void Execute(Command step) => throw step.Unknown();

    public override IEnumerable<Finding> FindUnmet() => [];
}
