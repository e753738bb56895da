namespace Gossip.Actors;

/// <summary>Chooses whether a metric of its own also counts a problem.</summary>
internal enum ProblemArea
{
    Node,

    /// <summary>The metric <c>gossip_topic_warnings</c> counts it.</summary>
    Topic,
}
