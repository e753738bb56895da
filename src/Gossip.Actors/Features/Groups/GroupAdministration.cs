using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Resets and deletes consumer groups, and decides about their failing messages and dead letters.
/// Changes run one at a time, so that two of them never act on the same message. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle holds no resources.
internal sealed class GroupAdministration(
    NodeContext node, GroupDirectory directory, GroupCalls calls, GroupDeadLetters deadLetters,
    FailingMessages failing, GroupCatchUp catchUp, IPeerFloors peers, ISharedGroups? shared)
#pragma warning restore CA1001
{
    /// <summary>Every status names the messages last sent back, in up to 35 bytes each.</summary>
    public const int SentBackMax = 1000;

    /// <summary>Enough for a takeover, and less than clients and proxies wait.</summary>
    public static readonly TimeSpan WorkerPatience = 2 * WorkerSettings.DefaultTimeout;

    private static readonly TimeSpan GiveUpPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly SemaphoreSlim _changing = new(1);

    /// <summary>Also closes the dead letters of the messages that will run again.</summary>
    public Task ResetAsync(GroupId id, MessageFrontier progress, CancellationToken stop) =>
        InTurnAsync(
            async () =>
            {
                var originals = OriginalsOf(id);
                List<FailedMessage> repeated = [];
                foreach (var failed in await ListAnyAsync(id, stop).ConfigureAwait(false))
                {
                    var ranges = await originals.FindAsync(failed, stop).ConfigureAwait(false);
                    if (ranges?.Exists(range => progress.Contains(range.Log, range.From)) == false)
                    {
                        repeated.Add(failed);
                    }
                }

                await calls.ChangeAsync(
                    call => new GroupCall.Reset(id, call, progress)
                    {
                        Letters = LettersOf(repeated),
                    },
                    stop).ConfigureAwait(false);
                return true;
            },
            stop);

    /// <summary>
    /// Takes the place of a reset on a node that no member has answered, which may be the first of
    /// a new cluster. A real reset would replace the progress that members may have.
    /// </summary>
    /// <exception cref="GossipException">not-caught-up: the group exists.</exception>
    public Task CreateAsync(GroupId id, MessageFrontier skipped, CancellationToken stop) =>
        StateOf(id).Exists
            ? throw catchUp.Refuse(id)
            : calls.ChangeAsync(
                call => new GroupCall.Reset(id, call, skipped) { IsProvisional = true }, stop);

    /// <summary>Also closes all dead letters, so that a new group of this name has none.</summary>
    public Task DeleteAsync(GroupId id, CancellationToken stop) =>
        InTurnAsync(
            async () =>
            {
                var open = await ListAnyAsync(id, stop).ConfigureAwait(false);
                await calls.ChangeAsync(
                    call => new GroupCall.Delete(id, call) { Letters = LettersOf(open) }, stop)
                    .ConfigureAwait(false);
                return true;
            },
            stop);

    /// <param name="id">The group.</param>
    /// <param name="message">The id of one message; null for the oldest ones.</param>
    /// <param name="stop">Ends the wait.</param>
    public Task<DeadLetterRetry> RetryAsync(GroupId id, string? message, CancellationToken stop) =>
        InTurnAsync(
            async () =>
            {
                // The viewer of the database may have just begun an epoch.
                if (shared?.Covers(id.Topic) == true)
                {
                    await shared.MergeGroupsAsync(id.Topic).WaitAsync(stop).ConfigureAwait(false);
                }

                await WaitForWorkersAsync(id, stop).ConfigureAwait(false);
                var selected = await SelectAsync(id, message, stop).ConfigureAwait(false);
                return await SendBackAsync(id, selected, stop).ConfigureAwait(false);
            },
            stop);

    /// <param name="id">The group.</param>
    /// <param name="message">The id of one message; null for all.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <returns>The number of messages.</returns>
    public Task<int> DiscardAsync(GroupId id, string? message, CancellationToken stop) =>
        InTurnAsync(
            async () =>
            {
                var selected = await SelectAsync(id, message, stop).ConfigureAwait(false);
                await CloseAsync(id, selected, stop).ConfigureAwait(false);
                return selected.Count;
            },
            stop);

    /// <summary>Returns whether a worker has the message.</summary>
    public async Task<bool> RetryNowAsync(GroupId id, string message, CancellationToken stop)
    {
        var command = await CommandAsync(id, message, givesUp: false, stop).ConfigureAwait(false);
        return WorkersOf(id).Any(worker => Buckets.Has(worker.Granted, command.Bucket));
    }

    /// <summary>
    /// Returns whether the dead letter exists. Waiting for it lets the caller use it next, and
    /// keeps a loop of these calls from filling <see cref="FailureCommands"/>.
    /// </summary>
    public async Task<bool> GiveUpAsync(GroupId id, string message, CancellationToken stop)
    {
        var command = await CommandAsync(id, message, givesUp: true, stop).ConfigureAwait(false);
        var (wanted, began) = (MessageReference.Parse(message), node.Time.GetTimestamp());
        while (true)
        {
            var state = StateOf(id);
            var isPending = state.Records.All[command.Bucket].Attempts
                .Any(failed => command.IsFor(failed) && !state.IsOver(command.Bucket, failed));
            if (!isPending && (await SelectAsync(id, null, stop).ConfigureAwait(false))
                .Exists(failed => failed.Id == wanted))
            {
                return true;
            }

            if ((isPending && WorkersOf(id).All(worker => worker.IsPaused))
                || node.Time.GetElapsedTime(began) > WorkerPatience)
            {
                return isPending ? false : throw new GossipException(
                    GossipErrorCodes.FailingMessageUnknown,
                    $"This node has no dead letter for the message {message}. An attempt that was "
                    + "already running may have succeeded. Check the lists of the group's failing "
                    + "messages and dead letters.");
            }

            // Each look for the dead letter lists them all, so a longer wait looks less often.
            var pause = GiveUpPollInterval + (node.Time.GetElapsedTime(began) / 4);
            await Task.Delay(pause, node.Time, stop).ConfigureAwait(false);
            if (node.Stopping.IsCancellationRequested)
            {
                throw CallErrors.Stopped;
            }
        }
    }

    private static MessageFrontier LettersOf(List<FailedMessage> messages) =>
        MessageFrontier.Of(messages.SelectMany(message => message.Letters));

    private DeadLetterOriginals OriginalsOf(GroupId id)
    {
        var workers = WorkersOf(id)
            .Where(worker => worker.Role != WorkerRole.Leaving).Select(worker => worker.Node);
        return deadLetters.OriginalsOf(
            id, new(id.Topic, node.Self.Did, [.. workers], calls.Stored ?? peers));
    }

    private async Task<FailureCommand> CommandAsync(
        GroupId id, string message, bool givesUp, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(message);
        var place = await failing.LocateAsync(message, stop).ConfigureAwait(false);
        return await InTurnAsync(
            async () =>
            {
                var now = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
                var command = FailingMessages.CommandFor(StateOf(id), message, place, givesUp, now);
                await calls.ChangeAsync(call => new GroupCall.Command(id, call, command), stop)
                    .ConfigureAwait(false);
                return command;
            },
            stop).ConfigureAwait(false);
    }

    private ImmutableArray<GroupStatus> WorkersOf(GroupId id) =>
        directory.Find(id)?.View.Workers ?? [];

    private GroupState StateOf(GroupId id) =>
        directory.Find(id)?.View.State ?? GroupState.None;

    /// <summary>Does not join the dead-letter topic of a group without dead letters.</summary>
    private async Task<List<FailedMessage>> ListAnyAsync(GroupId id, CancellationToken stop) =>
        directory.Find(id) is null || deadLetters.Count(id, StateOf(id)) == 0
            ? []
            : await SelectAsync(id, null, stop).ConfigureAwait(false);

    private async Task<List<FailedMessage>> SelectAsync(
        GroupId id, string? message, CancellationToken stop)
    {
        var all = await deadLetters.ListAsync(id, StateOf(id), stop).ConfigureAwait(false);
        if (message is null)
        {
            return all;
        }

        var wanted = MessageReference.Parse(message);
        return all.Find(failed => failed.Id == wanted) is { } found
            ? [found]
            : throw new GossipException(
                "dead-letter-unknown",
                $"The consumer group '{id.Name}' has no dead letter for the message '{message}' on "
                + "this node. Use an id from the list of its dead letters.");
    }

    private async Task<DeadLetterRetry> SendBackAsync(
        GroupId id, List<FailedMessage> selected, CancellationToken stop)
    {
        var originals = OriginalsOf(id);
        List<FailedMessage> reopened = [], republished = [];
        List<MessageRange> messages = [];
        var next = 0;

        // A viewer cannot publish a copy, and must not close a letter whose original may go first.
        var isUnattended = calls.Stored is { } stored
            && !await stored.MayHaveWorkersAsync(id, stop).ConfigureAwait(false);
        try
        {
            while (next < selected.Count && messages.Count + republished.Count < SentBackMax)
            {
                var failed = selected[next++];
                if (await originals.HasExpiredAsync(failed, stop).ConfigureAwait(false))
                {
                    continue;
                }

                var ranges = await originals.FindAsync(failed, stop).ConfigureAwait(false);
                var prefersCopy = ranges is null
                    || await originals.MayDeleteBeforeRunAsync(stop).ConfigureAwait(false);
                if (prefersCopy
                    && await originals.TryRepublishAsync(failed, stop).ConfigureAwait(false))
                {
                    republished.Add(failed);
                }
                else if (ranges is not null && !(prefersCopy && isUnattended))
                {
                    messages.AddRange(ranges);
                    reopened.Add(failed);
                }
            }
        }
        finally
        {
            // Also after a failure, or the next call would publish these messages once more.
            await CloseAsync(id, republished, CancellationToken.None).ConfigureAwait(false);
        }

        if (reopened.Count > 0)
        {
            await calls.ChangeAsync(
                call => new GroupCall.Reopen(
                    id, call, MessageFrontier.Of(messages), LettersOf(reopened)),
                stop).ConfigureAwait(false);
        }

        var sentBack = reopened.Count + republished.Count;
        return new(sentBack, next - sentBack, HasMore: next < selected.Count)
        {
            Republished = republished.Count,
        };
    }

    /// <summary>
    /// Progress counts only in its own epoch and the next one. So a retry waits until the workers
    /// have reported in the epoch of the previous retry, or for as long as they may be silent.
    /// </summary>
    /// <remarks>The work that such a worker has not reported runs again, as after a crash.
    /// </remarks>
    private Task WaitForWorkersAsync(GroupId id, CancellationToken stop) =>
        directory.WaitAsync(
            id, view => view.Workers.All(worker => worker.State.Epoch.Is(view.State.Epoch)),
            WorkerSettings.DefaultTimeout, stop);

    private Task CloseAsync(GroupId id, List<FailedMessage> messages, CancellationToken stop) =>
        messages.Count == 0
            ? Task.CompletedTask
            : calls.ChangeAsync(call => new GroupCall.Discard(id, call, LettersOf(messages)), stop);

    private async Task<T> InTurnAsync<T>(Func<Task<T>> change, CancellationToken stop)
    {
        await _changing.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
        }
    }
}
