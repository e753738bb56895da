using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Finding;

/// <summary>The rules that give the state of a message in one consumer group.</summary>
/// <param name="view">The group.</param>
/// <param name="messages">The messages that are shown together.</param>
/// <param name="letters">Their dead letters.</param>
/// <param name="failures">The failing messages with their keys.</param>
/// <param name="expiry">Recognizes expired messages.</param>
internal sealed class GroupStory(
    GroupView view, List<FoundMessage> messages,
    ILookup<MessageReference, GroupStory.Letter> letters, List<GroupStory.Failure> failures,
    ExpiryCheck expiry)
{
    /// <summary>False in the viewer of a database, where workers are not stored.</summary>
    public required bool AreWorkersKnown { get; init; }

    /// <summary>The messages that can have dead letters which were not read.</summary>
    public required HashSet<MessageReference> WithUnreadLetters { get; init; }

    private GroupEpoch Epoch => view.State.Epoch;

    /// <summary>Says why an unfinished message may not run soon.</summary>
    private string? Hindrance => view.State.Pauses.IsGroupPaused ? "The group is paused."
        : !AreWorkersKnown ? null
        : view.Workers.IsEmpty ? "This node knows no worker of the group."
        : view.Workers.All(worker => worker.IsPaused) ? "All workers of the group are paused."
        : null;

    public static int BucketOf(GroupId group, FoundMessage message) => Buckets.Of(
        message.Id.Entry, message.Id.Index, message.Payload, Buckets.AreKeylessIn(group.Name));

    public static bool IsIn(MessageFrontier set, GroupId group, FoundMessage message) =>
        set.Contains(
            LogKey.Of(message.Header.Log), new(message.Header.Seq, message.Id.Index),
            Buckets.Bit(BucketOf(group, message)));

    /// <summary>Returns null for a message that this node does not deliver, unless it has failed.
    /// </summary>
    public GroupOutcome? OutcomeOf(FoundMessage message)
    {
        var own = letters[message.Id].ToList();
        return own.FindLast(letter => letter.IsOpen) is { } open
                ? WithFailure(MessageState.DeadLetter, open)
            : message.Position == 0 ? null
            : !IsIn(view.State.Progress, view.Id, message)
                ? DescribeUnfinished(message) with { IsPaused = view.State.Pauses.IsGroupPaused }
            : own.Count > 0 ? DescribeClosed(message, own)
            : new(view.Id.Name, MessageState.Handled, DoubtAbout(message));
    }

    private GroupOutcome WithFailure(MessageState state, Letter letter, string? note = null) =>
        new(view.Id.Name, state, note) { Attempts = letter.Attempts, LastError = letter.Error };

    private GroupOutcome DescribeUnfinished(FoundMessage message)
    {
        if (IsIn(view.State.Lost, view.Id, message))
        {
            return new(view.Id.Name, MessageState.Lost, "No worker of the group could read it.");
        }

        if (failures.Find(failure => failure.Id == message.Id)?.Details is { } own)
        {
            var note = own.IsGivenUp
                ? $"It was given up, and waits for a worker to write its dead letter. {Hindrance}"
                : Hindrance;
            return new(view.Id.Name, MessageState.Retrying, note?.TrimEnd())
            {
                Attempts = own.Attempts,
                LastError = own.LastError,
                IsGivenUp = own.IsGivenUp,
                NextAttempt = own.IsGivenUp ? null : own.NextAttempt,
            };
        }

        var first = message.PartitionKey is null || Buckets.AreKeylessIn(view.Id.Name)
            ? null
            : failures.Where(failure => failure.Details.PartitionKey == message.PartitionKey)
                .MinBy(failure => (failure.Position, failure.Id.Index));
        return first is not null
            && (first.Position, first.Id.Index).CompareTo((message.Position, message.Id.Index)) < 0
                ? new(view.Id.Name, MessageState.Behind, Hindrance) { Behind = first.Details.Id }
                : new(view.Id.Name, MessageState.Waiting, Hindrance);
    }

    /// <summary>
    /// A retry and a discard close a dead letter in the same way. Only a retry also starts an
    /// epoch, and the state has the messages of the last one.
    /// </summary>
    private GroupOutcome DescribeClosed(FoundMessage message, List<Letter> closed)
    {
        var (last, id) = (closed[^1], $"{message.Id}");
        var isAfterStart = Epoch.Start?.Time <= last.Time;

        // A reset gives its epoch and its start the same id.
        var hasNoRetrySince = view.State.DeletedIn == 0 && (Epoch.Parent is not { } parent
            ? Epoch.Number == 0 || isAfterStart
            : (Epoch.Number == 1 || (isAfterStart && parent == Epoch.Start?.Id))
                && !IsIn(Epoch.Reopened, view.Id, message));
        return messages.Find(other => other.Retry?.FirstId == id) is { } copy
                ? WithFailure(
                    MessageState.Discarded, last,
                    $"A retry of its dead letter has replaced it with the copy {copy.Id}.")
            : hasNoRetrySince ? WithFailure(MessageState.Discarded, last)
            : closed.Count == 1 && IsIn(Epoch.Reopened, view.Id, message)
                ? new(view.Id.Name, MessageState.Handled, "It was a dead letter, and was retried.")
            : WithFailure(
                MessageState.Handled, last,
                "It was a dead letter, and was retried or discarded. The group does not record "
                + "which.");
    }

    /// <summary>Names a known reason why no handler may have got a finished message.</summary>
    private string? DoubtAbout(FoundMessage message) =>
        Epoch.Start is { } start && IsIn(start.Skipped, view.Id, message)
            ? "The group was started or reset at a later message, so it may have skipped this one."
        : WithUnreadLetters.Contains(message.Id)
            ? "It may be a dead letter. The group has too many to read, or this node lacks them."
        : view.State.Types.Selection is var types && types != TypeSelection.None
            && !types.Includes(ContentTypes.TypeNameIn(message.Payload.Headers))
            ? "The group has no handler for this type now, so it may have skipped the message."
        : expiry.HasExpired(MessageExpiry.Of(message.Payload))
            ? "The message has expired, so the group may have skipped it."
        : null;

    /// <summary>A dead letter. Its time is in Unix milliseconds.</summary>
    internal sealed record Letter(bool IsOpen, long Time, int? Attempts, string? Error);

    /// <summary>A failing message, with its position on this node.</summary>
    internal sealed record Failure(MessageReference Id, long Position, FailingMessage Details);
}
