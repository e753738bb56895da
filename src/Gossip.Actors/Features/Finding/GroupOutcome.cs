namespace Gossip.Actors.Features.Finding;

/// <summary>What a consumer group has done with a message, as far as this node knows.</summary>
internal sealed record GroupOutcome(string Group, MessageState State, string? Note = null)
{
    /// <summary>The id of the failing message for which it waits.</summary>
    public string? Behind { get; init; }

    /// <summary>The number of attempts that have failed.</summary>
    public int? Attempts { get; init; }

    public string? LastError { get; init; }

    public DateTimeOffset? NextAttempt { get; init; }

    /// <inheritdoc cref="FailingMessage.IsGivenUp"/>
    public bool IsGivenUp { get; init; }

    /// <summary>Whether the message is unfinished, and the whole group is paused.</summary>
    public bool IsPaused { get; init; }
}

internal enum MessageState
{
    /// <summary>
    /// The group has finished it. Its progress does not say whether a handler ran, or whether the
    /// message was passed over.
    /// </summary>
    Handled,

    /// <summary>It is unfinished, and no failure is recorded. A handler may be running.</summary>
    Waiting,

    /// <summary>An earlier message with its key is failing.</summary>
    Behind,

    Retrying,
    DeadLetter,

    /// <summary>Its dead letter was closed, and it did not run again.</summary>
    Discarded,

    /// <summary>No worker could read it.</summary>
    Lost,
}
