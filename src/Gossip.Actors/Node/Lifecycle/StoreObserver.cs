using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>Passes what the store notices to the parts of the node that deal with it.</summary>
internal sealed class StoreObserver(ILogger logger, DamagedEntries damaged, SignalRouter router)
    : IStoreObserver
{
    public void NoteDamage(StoreException damage) => damaged.Add(damage);

    public void NoteFileFault(string? fault) => logger.FilesChanged(fault);

    public void NoteNews(TopicId topic) => router.Tell(new Signal.FollowDue(topic));
}
