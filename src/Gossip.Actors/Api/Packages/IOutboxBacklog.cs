namespace Gossip.Actors.Api.Packages;

/// <summary>A service through which the node finds the unpublished messages of an outbox.</summary>
internal interface IOutboxBacklog
{
    /// <summary>
    /// Describes the due messages of each topic. The topic is null if the outbox cannot be read.
    /// </summary>
    Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(CancellationToken stop);

    /// <summary>Lists the timers, or only those with a topic or a name.</summary>
    Task<OutboxTimer[]> ListTimersAsync(TopicName? topic, string? name, CancellationToken stop) =>
        Task.FromResult<OutboxTimer[]>([]);

    /// <summary>Ends when the outbox has no message with a key that it had at the call.</summary>
    /// <returns>The number of unpublished messages that it has deleted.</returns>
    Task<int> EraseAsync(TopicName topic, string partitionKey, CancellationToken stop) =>
        Task.FromResult(0);
}
