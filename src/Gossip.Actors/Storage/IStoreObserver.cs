namespace Gossip.Actors.Storage;

/// <summary>
/// Is told what a store notices apart from its results. A store is opened before its node is built,
/// and can serve a later node too, so each node registers itself when it starts. Thread-safe.
/// </summary>
internal interface IStoreObserver
{
    /// <summary>A read has met a damaged entry.</summary>
    void NoteDamage(StoreException damage);

    /// <summary><see cref="FileWatch.Fault"/> has changed.</summary>
    void NoteFileFault(string? fault);

    /// <summary>A caller has found an entry of another seat that is not followed yet.</summary>
    void NoteNews(TopicId topic);
}
