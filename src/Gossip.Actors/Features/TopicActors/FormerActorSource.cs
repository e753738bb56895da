namespace Gossip.Actors.Features.TopicActors;

/// <summary>Gives a topic actor's feed what release 228347b stored for that actor.</summary>
internal sealed class FormerActorSource(StoreAccess storage, TopicId topic, string name)
{
    /// <summary>
    /// A custom store may wrap the SQLite store without passing on its features. It then reports
    /// the names of the actors, but has no method that returns their snapshots.
    /// </summary>
    private static readonly FormerSnapshot OutOfReach = new(
        0, default, $"it can be read only from a {nameof(SqliteStore)} that is not wrapped");

    private SqliteStore? Store => storage.Features.FormerActors;

    /// <summary>Reads what is stored for the actor; null if there is nothing.</summary>
    public Task<FormerActor?> ReadAsync(DeliveryHistory history, bool withSnapshot) =>
        storage.AskAsync(_ =>
            !history.FormerActors.Split(',').Contains(name) ? Task.FromResult<FormerActor?>(null)
            : Store is { } store ? store.FindFormerActorAsync(topic, name, withSnapshot)
            : Task.FromResult<FormerActor?>(new([], withSnapshot ? OutOfReach : null)));

    /// <summary>
    /// Deletes the snapshot. An actor without a state writes no snapshot that could replace it, and
    /// would be parked again at each start.
    /// </summary>
    public Task DiscardSnapshotAsync() => storage.DoAsync(_ =>
        Store?.DiscardFormerSnapshotAsync(topic, name) ?? Task.CompletedTask);
}
