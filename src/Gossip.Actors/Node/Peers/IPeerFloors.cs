namespace Gossip.Actors.Node.Peers;

/// <summary>Asks other nodes how much of a log they have deleted.</summary>
internal interface IPeerFloors
{
    /// <summary>The connected peers whose copies of a topic count.</summary>
    List<Did> KeepersOf(TopicId topic);

    /// <summary>The cluster members that this node knows of, whether connected or not.</summary>
    IEnumerable<Did> KnownMembers { get; }

    /// <summary>
    /// Returns the first slot that a node keeps; 0 if it is connected but does not share the topic;
    /// null if it does not answer.
    /// </summary>
    Task<long?> FloorOfAsync(Did peer, TopicId topic, LogId log, CancellationToken stop);
}
