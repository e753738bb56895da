namespace Gossip.Actors.Messaging.Reading.Readers;

/// <summary>A named subscription, whose position the node stores, as its reader uses it.</summary>
internal interface IDurableSubscription
{
    /// <summary>Follows the topic from the stored position, as its only reader.</summary>
    IAsyncEnumerable<IncomingEntry> FollowAsync(
        ReadPolicy policy, ReaderProgress progress, CancellationToken stop);

    /// <summary>Acknowledges all messages before an offset. It never moves back.</summary>
    Task AcknowledgeAsync(MessageOffset offset, CancellationToken stop);

    /// <summary>Reads the stored position; returns whether someone else has moved it.</summary>
    Task<bool> ReloadAsync(CancellationToken stop);

    /// <exception cref="GossipException">subscription-taken.</exception>
    void ThrowIfTakenOver();
}
