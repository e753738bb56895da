namespace Gossip.Actors;

/// <summary>The new state of a key, as a watcher receives it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Current">Its value, or null if it was deleted or has expired.</param>
public sealed record LatestChange<T>(string Key, LatestValue<T>? Current)
    where T : notnull
{
    /// <summary>Whether the key already had this value when the watch began.</summary>
    public bool IsInitial { get; init; }
}
