namespace Gossip.Actors.Features.Removal;

/// <summary>
/// The role of a feature that speaks for the other nodes of a shared store, where a purge deletes
/// the entries for all applications. Its methods fail with store-… or stopped.
/// </summary>
internal interface ISharedPurges
{
    /// <summary>Brings this node up to the entries and the groups of the others.</summary>
    Task CatchUpAsync(TopicId topic);

    /// <summary>Returns why not even a forced purge is allowed; null if it is.</summary>
    Task<string?> FindRefusalAsync(TopicId topic, CancellationToken stop);

    /// <summary>Lists why the purge needs to be forced.</summary>
    Task<List<string>> FindLossesAsync(TopicId topic, CancellationToken stop);

    /// <summary>Waits until the topic actors of the others have saved up to a position.</summary>
    Task AwaitSnapshotsAsync(TopicId topic, long position, CancellationToken stop);
}
