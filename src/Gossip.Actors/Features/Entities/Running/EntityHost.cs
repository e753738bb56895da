using System.Collections.Concurrent;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>What the actor of a class of entities gets from its node.</summary>
/// <param name="Node">The node that it runs on.</param>
/// <param name="Topic">Topic that carries the events.</param>
/// <param name="Type">Name of the class, stored with each event.</param>
/// <param name="Origin">Differs for each store that the topic is in.</param>
internal sealed record EntityHost(GossipNode Node, TopicName Topic, string Type, string Origin)
{
    private volatile bool _mayWait = Node.Options.Entities.WaitForPeers != false;

    /// <summary>The topic as the log of the events.</summary>
    public EntityTopic Log { get; } = Node.EntityTopicOf(Topic);

    /// <summary>State of each entity that is in memory, for readers on any thread.</summary>
    public ConcurrentDictionary<string, object> States { get; } = new(StringComparer.Ordinal);

    /// <summary>False while commands wait by <c>entities.wait-for-peers</c>.</summary>
    public bool IsCaughtUp { get; set; } = Node.Options.Entities.WaitForPeers != true;

    /// <summary>File of the index; in memory when the node stores nothing on disk.</summary>
    public string IndexFile => Node.Options.DataDirectory is { } directory
        ? EntityIndexFiles.PathOf(directory, Node.GetTopic(Topic).Id, Type)
        : ":memory:";

    /// <summary>
    /// Returns whether commands wait for the first catch-up. After a timeout, they wait again when
    /// a member begins to send the topic.
    /// </summary>
    public bool AwaitsFirstCatchUp()
    {
        if (!_mayWait)
        {
            return false;
        }

        var report = Node.Conditions.Check(Log.Id);
        _mayWait = !report.HasCaughtUp;
        return Node.Conditions.DelaysAnswers(report);
    }
}
