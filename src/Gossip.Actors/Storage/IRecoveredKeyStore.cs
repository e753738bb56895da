namespace Gossip.Actors.Storage;

/// <summary>A store that keeps <see cref="TopicCommit.RecoveredKeys"/>.</summary>
internal interface IRecoveredKeyStore
{
    /// <summary>
    /// Finds the publish that this store committed under the key, or else the one that came back
    /// from a peer with its hash. Only the node can compute that hash.
    /// </summary>
    Task<StoredPublish?> FindKeyAsync(
        TopicId topic, PublishKey key, UInt128 hash, CancellationToken stop);
}
