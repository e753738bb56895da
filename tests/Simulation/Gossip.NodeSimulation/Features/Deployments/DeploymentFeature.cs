namespace Gossip.NodeSimulation;

/// <summary>
/// A way of running the members. It does not change the load of the other features.
/// </summary>
internal abstract class DeploymentFeature : Feature
{
    public override void Plan(Planner plan)
    {
    }

    public override void Execute(Command step) => throw step.Unknown();

    public override IEnumerable<Finding> FindUnmet() => [];
}
