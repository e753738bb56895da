namespace Gossip.Actors;

/// <summary>A consumer group as this node knows it. Progress is about 100 ms old.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Name">The name of the group.</param>
public sealed record ConsumerGroupStatus(string Topic, string Name)
{
    /// <summary>The live workers on all nodes, by name.</summary>
    public IReadOnlyList<GroupWorkerStatus> Workers { get; init; } = [];

    /// <summary>
    /// The number of entries, delivered on this node, that the group has not finished. An entry can
    /// hold several messages.
    /// </summary>
    public long Lag { get; init; }

    /// <summary>
    /// The lag in messages and as an age. Only <c>ConsumerGroups.ListAsync</c> and <c>FindAsync</c>
    /// read it from the store. It is null otherwise, and if the store could not count it.
    /// </summary>
    public Backlog? Backlog { get; init; }

    /// <summary>
    /// An estimate of the messages that both sides of a partition handled. Messages that are
    /// repeated after a crash cannot be counted.
    /// </summary>
    public long Duplicates { get; init; }

    /// <summary>The number of entries that retention deleted before they were handled.</summary>
    public long LostEntries { get; init; }

    /// <summary>
    /// The number of messages that have failed and will be tried again. The later messages with
    /// their keys wait too, but are not counted.
    /// </summary>
    public int FailingMessages { get; init; }

    /// <summary>
    /// The number of messages that need attention: those with a dead letter that has not been sent
    /// back, discarded, erased or closed by a reset.
    /// </summary>
    public long DeadLetters { get; init; }

    /// <summary>
    /// The number of messages of unknown types that this node's worker has skipped since the node
    /// started; see <see cref="ConsumerGroupOptions.SkipUnknownTypes"/>.
    /// </summary>
    public long Skipped { get; init; }

    /// <summary>The name of the topic that holds the dead letters.</summary>
    public string DeadLetterTopic { get; init; } = "";

    /// <summary>What hinders this node's worker and what to do about it; normally empty.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>Whether the whole group is paused. A single worker shows that in its state.
    /// </summary>
    public bool IsPaused { get; init; }

    /// <summary>Describes a pause, and messages that wait without a worker.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];

    /// <summary>True in the viewer of a database, which does not store the workers.</summary>
    internal bool AreWorkersUnknown { get; init; }
}

/// <summary>A worker of a consumer group.</summary>
/// <param name="Name">See <see cref="ConsumerGroupOptions.WorkerName"/>.</param>
/// <param name="Node">The DID of its node.</param>
/// <param name="State">
/// <c>joining</c>, <c>working</c>, <c>pausing</c> while its last handlers finish, <c>paused</c> or
/// <c>leaving</c>.
/// </param>
/// <param name="Buckets">The number of the 64 buckets on which it works.</param>
public sealed record GroupWorkerStatus(string Name, string Node, string State, int Buckets)
{
    /// <summary>Its node's <see cref="GossipOptions.NodeName"/>; null if that is not known.
    /// </summary>
    public string? NodeName { get; init; }
}

/// <summary>The result of sending dead letters back.</summary>
/// <param name="SentBack">The number of messages that the group will handle again.</param>
/// <param name="Unavailable">
/// The number of dead letters that stay, because this node has no usable copy of their messages, or
/// because those have expired.
/// </param>
/// <param name="HasMore">Whether the limit of one call was reached before the last one.</param>
public sealed record DeadLetterRetry(int SentBack, int Unavailable, bool HasMore)
{
    /// <summary>
    /// How many of the messages that were sent back had to be published again, because retention
    /// had deleted them.
    /// </summary>
    public int Republished { get; init; }
}

/// <summary>A message that a worker has fetched.</summary>
/// <param name="Token">Acknowledges, rejects or releases this delivery, on this node.</param>
/// <param name="Attempt">Counts the attempts of all workers, from 1.</param>
/// <param name="Message">The message.</param>
public sealed record FetchedMessage(long Token, int Attempt, Message<ReadOnlyMemory<byte>> Message);
