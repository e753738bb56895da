using Gossip.Actors.Protocol;

namespace Gossip.Actors.Packages;

/// <summary>A service through which the node finds the unpublished messages of an outbox.</summary>
internal interface IOutboxBacklog
{
    /// <summary>
    /// Describes the due messages of each topic. The topic is null if the outbox cannot be read.
    /// </summary>
    Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(CancellationToken stop);

    /// <summary>Lists the timers of a topic, or only the one with a name.</summary>
    Task<OutboxTimer[]> ListTimersAsync(TopicName topic, string? name, CancellationToken stop) =>
        Task.FromResult<OutboxTimer[]>([]);
}
