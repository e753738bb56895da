namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// The headers that make a message a write to a key of a latest-value topic, or a part of its
/// snapshot. Every reader must recognize such messages.
/// </summary>
internal static class LatestHeaders
{
    /// <summary>Holds the key, which has 1 to 1,024 bytes of UTF-8.</summary>
    public const string Key = "gossip-key";

    /// <summary>Holds the version, a decimal number of microseconds since 1970.</summary>
    public const string Version = "gossip-version";

    /// <summary>Is present, with the value <c>true</c>, if the write deletes its key.</summary>
    public const string Deleted = "gossip-deleted";

    /// <summary>Marks a part of a snapshot, and reads <c>ID/INDEX/COUNT</c>.</summary>
    public const string Snapshot = "gossip-snapshot";

    public static bool IsDeletion(Payload payload) => payload.HeaderOf(Deleted) is not null;

    public static bool IsSnapshot(Payload payload) => payload.HeaderOf(Snapshot) is not null;
}
