namespace Gossip.Actors.Messaging.Administration;

/// <summary>The parts of a node that join topics, change their policies and rotate its key.
/// </summary>
internal sealed class NodeAdministration
{
    public NodeAdministration(
        NodeFrame frame, TopicConditions conditions, Publisher publisher, ISigner signer,
        PendingKeyFile? nextKey, Func<TopicRef, TopicOrigin, Task> startTopic)
    {
        var (node, topics) = (frame.Node, frame.Topics);
        Forgotten = new(node, topics, frame.Facts);
        Topics = new(
            node, frame.Jobs, frame.Storage, topics, conditions, publisher, signer, Forgotten,
            frame.Roles.Of<ITopicPreparation>(), startTopic);
        KeyRotation = new(
            node, nextKey, frame.Files, topics, publisher, frame.Calls, frame.Effects.Reports,
            frame.Outputs.Status);

        frame.Problems.AddSource(Forgotten.FindProblems);
        frame.Lifecycle.OnStart(
            StartStage.CatchUp,
            stop => KeyRotation.IsUnfinished ? KeyRotation.RunAsync(stop) : Task.CompletedTask);
    }

    public ForgottenTopics Forgotten { get; }

    public TopicAdministration Topics { get; }

    public KeyRotationProcess KeyRotation { get; }
}
