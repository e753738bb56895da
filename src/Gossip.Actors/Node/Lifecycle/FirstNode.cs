namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Recognizes the node that starts a cluster. Any other node would split its cluster if it made a
/// secret of its own, and the consumer groups of both parts would handle every message.
/// </summary>
internal static class FirstNode
{
    /// <summary>
    /// Whether the secret's file is missing on a node that has no store yet, and that dials nobody
    /// but its hub. Only the command creates it then, because all instances of an application have
    /// the same settings.
    /// </summary>
    public static bool AwaitsSecret(GossipOptions options) =>
        options.MemberSecretFile is { } path && !File.Exists(path)
        && options.Bootstrap.Count <= (options.HubsOfSite?.Count ?? 0)
        && (options.DataDirectory is not { } data || DataDirectory.FindStoreIn(data) is null);
}
