using System.Collections.Immutable;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>What a <see cref="TopicWithdrawals"/> needs of a node, real or simulated.</summary>
internal interface IWithdrawalHost
{
    Did Self { get; }

    ClockReading Now { get; }

    /// <summary>Whether an author's messages count: a stranger must not degrade a node.</summary>
    bool Counts(TopicName topic, Did author, long time);

    /// <summary>The time in Unix milliseconds since which a topic keeps deletions of keys.
    /// </summary>
    long FindOldestWrite(TopicId topic);

    /// <summary>Publishes messages unchanged in one entry.</summary>
    Task PublishAsync(TopicId topic, ImmutableArray<Payload> messages, CancellationToken stop);

    /// <summary>Whether a peer is connected and shares the topic.</summary>
    bool IsConnected(TopicId topic, Did peer);

    /// <summary>Whether this node publishes the forked messages of an author again.</summary>
    bool ActsFor(TopicId topic, Did author) => author == Self;

    /// <summary>Sends entries of one log to their author.</summary>
    void ReturnToAuthor(TopicId topic, ImmutableArray<Entry> entries);
}
