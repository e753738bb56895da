namespace Gossip.Actors.Features.Entities.Running;

/// <summary>What a node does for entities, even if it runs none of them.</summary>
internal sealed class EntitiesFeature
{
    public EntitiesFeature(GossipNode node, NodeFrame frame)
    {
        Checkpoints = new(node);
        Faults = new(topic => frame.Topics.Find(topic) is not null);
        frame.StartJobAt(StartStage.Intake, Checkpoints.Job);
        frame.Problems.AddSource(Faults.FindProblems);
    }

    public CheckpointKeeper Checkpoints { get; }

    public EntityFaults Faults { get; }
}
