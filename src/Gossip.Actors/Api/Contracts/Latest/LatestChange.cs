namespace Gossip.Actors;

/// <summary>The new state of a key, as a watcher receives it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Current">
/// Its value, or null if it was deleted, has expired or cannot be decoded; see <see cref="Error"/>.
/// </param>
public sealed record LatestChange<T>(string Key, LatestValue<T>? Current)
    where T : notnull
{
    /// <summary>Whether the key already had this value when the watch began.</summary>
    public bool IsInitial { get; init; }

    /// <summary>
    /// Why the key's value cannot be decoded, for example because a newer version of the
    /// application has written it. It is null for a readable value and for a deletion.
    /// </summary>
    public GossipException? Error { get; init; }

    /// <summary>Whether the key no longer has a value of this type, unlike an unreadable one.
    /// </summary>
    public bool IsDeleted => Current is null && Error is null;
}
