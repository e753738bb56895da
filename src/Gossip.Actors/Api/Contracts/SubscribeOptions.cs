using Gossip.Actors.Api.Packages;

namespace Gossip.Actors;

/// <summary>Options of <see cref="IGossipSubscriber.SubscribeAsync{T}"/>.</summary>
public sealed record SubscribeOptions
{
    /// <summary>
    /// Name of a durable subscription, which resumes after the last message that was acknowledged
    /// on this node. It has one reader at a time. If null, the node stores no position.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// Where reading starts. A durable subscription uses it only when it is created, and stores
    /// a position: it reads everything from the first message that a cursor or a time selects.
    /// </summary>
    public StartAt Start { get; init; } = StartAt.Beginning;

    /// <summary>
    /// Whether the sequence ends after the messages that the node held when reading began, instead
    /// of waiting for more. It may include some later ones. If the node shuts down before that, the
    /// sequence fails with stopped. It cannot be combined with a name or a pattern of topics.
    /// </summary>
    public bool StopAtEnd { get; init; }

    /// <summary>
    /// Selects messages by subject and headers. A durable subscription passes over the others for
    /// good, so a wider filter later does not bring them back. If null, all are selected.
    /// </summary>
    public MessageSelector? Filter { get; init; }

    /// <summary>
    /// What the reader does at a message that it cannot read. If null, a durable subscription and
    /// a reader that starts after a cursor or a position wait, so that they never pass a type that
    /// only the next version knows. Other readers skip.
    /// </summary>
    public UnreadableAction? OnUnreadable { get; init; }

    /// <summary>
    /// Called before an unreadable message is skipped, for example to publish it to a dead-letter
    /// topic. If it throws, the sequence ends with that exception and the message is not skipped.
    /// </summary>
    public Func<UnreadableMessageException, CancellationToken, Task>? OnSkipped { get; init; }

    /// <summary>
    /// The time without progress after which the reader is reported as stuck, and the node as
    /// degraded. Nothing is canceled. The default of 45 seconds reports a stall within a minute;
    /// raise it if a message may take longer. <see cref="Timeout.InfiniteTimeSpan"/> turns it off.
    /// </summary>
    public TimeSpan StuckAfter
    {
        get;
        init => field = ReaderProgress.CheckStuckAfter(value);
    } = ReaderProgress.DefaultStuckAfter;

    /// <summary>A reader that retries from another start keeps the action of its first one.
    /// </summary>
    internal UnreadableAction ActionAtUnreadable => OnUnreadable
        ?? (Name is not null || Start.IsSaved ? UnreadableAction.Wait : UnreadableAction.Skip);

    /// <summary>Tells a reader without a name where it has started, so that it can retry.</summary>
    internal Action<StartAt>? OnStarted { get; init; }

    /// <summary>The progress of a reader that retries, which outlasts each subscription.</summary>
    internal ReaderProgress? Progress { get; init; }

    /// <inheritdoc cref="SharedReading.RepeatCopies"/>
    internal bool RepeatsWithdrawn { get; init; }

    /// <summary>The bytes that the reader reads ahead; null for the default.</summary>
    internal int? PageBytes { get; init; }

    /// <summary>
    /// Once this is canceled, acknowledgements do nothing instead of failing, so that a topic that
    /// was left does not end the loop that reads a pattern.
    /// </summary>
    internal CancellationToken TopicLeft { get; init; }
}
