namespace Gossip.Actors;

/// <summary>
/// Options of a latest-value topic on this node. The node remembers the limits, also after a
/// restart, and a limit that is null stays as it is.
/// </summary>
public sealed record LatestOptions
{
    /// <summary>
    /// Keeps old messages for subscribers up to this age; zero removes the limit. Without this and
    /// <see cref="KeepBytes"/>, they are deleted a minute after a snapshot covers them.
    /// </summary>
    public TimeSpan? Keep { get; init; }

    /// <summary>
    /// Keeps old messages until the topic has this many bytes; zero removes the limit. Current
    /// values are never deleted.
    /// </summary>
    public long? KeepBytes { get; init; }

    /// <summary>Overrides <see cref="GossipRetentionOptions.KeepDeletions"/>.</summary>
    public TimeSpan? KeepDeletions { get; init; }

    /// <summary>
    /// Whether calls through the returned object wait for the node's first catch-up, so that a new
    /// node does not return old values while it fetches the topic. The default is true, except that
    /// a node that has neither peers nor settings for cluster members waits only if you set it.
    /// </summary>
    public bool WaitForCatchUp
    {
        get => ChosenWait ?? true;
        init => ChosenWait = value;
    }

    /// <summary>
    /// Enables latest values even if the topic has messages without a key, which are then deleted.
    /// </summary>
    public bool AllowMessagesWithoutKey { get; init; }

    internal bool? ChosenWait { get; private init; }

    /// <exception cref="GossipException">options-invalid.</exception>
    internal void Check()
    {
        if (Keep < TimeSpan.Zero || KeepBytes < 0 || KeepDeletions < TimeSpan.Zero)
        {
            throw new GossipException(
                "options-invalid", "Keep, KeepBytes and KeepDeletions must not be negative.");
        }
    }
}
