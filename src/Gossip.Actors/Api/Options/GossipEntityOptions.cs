namespace Gossip.Actors;

/// <summary>Behaviour of replicated entities, beside their sizes and times.</summary>
public sealed record GossipEntityOptions
{
    /// <summary>
    /// Whether commands and watchers wait after each start until a round has found the topic equal
    /// with a peer's. If null, they wait only for the node's first catch-up. If false, never.
    /// </summary>
    public bool? WaitForPeers { get; init; }

    /// <summary>
    /// Whether each event is applied twice, to find an <c>Apply</c> that is no pure function. Off,
    /// because it writes the state as JSON four times for each event.
    /// </summary>
    public bool Verify { get; init; }

    /// <summary>
    /// Age of its last event from which this node's checkpoints leave a deleted entity out. Zero:
    /// never, so that its id stays refused.
    /// </summary>
    public TimeSpan ForgetDeleted { get; init; }

    /// <summary>
    /// Whether a command that two nodes store with the same id counts once, if its events differ
    /// at most in times and GUIDs. It applies only if it was on for both nodes when they wrote the
    /// events.
    /// </summary>
    public bool CountCommandsOnce { get; init; } = true;
}
