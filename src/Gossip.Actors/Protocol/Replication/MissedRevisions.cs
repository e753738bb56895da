namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Finds the closures and erasures that other nodes have written to a shared store between two
/// loads of a topic. Readers that keep messages in memory learn of them only by these events.
/// </summary>
internal static class MissedRevisions
{
    public static NodeEvent[] Between(StatusView.Delivery before, TopicRecord loaded) =>
    [
        .. from log in loaded.Logs
           let closure = log.Closure
           where closure is not null && closure.Slot < before.EndOf(log.Log)
           let withdrawn = Math.Max(0, before.Clock.Get(log.Log) - closure.Slot + 1)
           select new NodeEvent.Closed(loaded.Name, closure, withdrawn),
        .. loaded.ErasedByOthers.Select(
            erasure => new NodeEvent.Erased(loaded.Name, erasure.Dot, erasure.Entry, erasure.By)),
    ];
}
