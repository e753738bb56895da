using System.Numerics;

namespace Gossip.Actors.Messaging.Reading.Failures;

/// <summary>Skips, waits or throws at a message that a subscriber cannot decode.</summary>
internal sealed class UnreadableMessages(
    NodeContext node, MessageTypes types, SubscribeOptions options, ReadPolicy policy,
    ReaderProgress progress)
{
    /// <summary>How often a waiting reader checks whether it can continue.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private long _skipped;

    public enum Outcome
    {
        /// <summary>The reader continues with the next message.</summary>
        Skipped,

        /// <summary>The type of the message is registered now.</summary>
        Registered,

        /// <summary>Someone has moved the durable subscription.</summary>
        Moved,
    }

    /// <exception cref="UnreadableMessageException">The reader has chosen to get it.</exception>
    /// <exception cref="GossipException">subscription-taken, store-…, stopped.</exception>
    public async Task<Outcome> HandleAsync(
        UnreadableMessageException error, IDurableSubscription? durable, CancellationToken stop)
    {
        switch (policy.ActionFor(error))
        {
            case UnreadableAction.Throw:
                throw error;
            case UnreadableAction.Wait:
                try
                {
                    progress.SetBlocked(error.RawMessage.Position);
                    return await WaitAsync(error, durable, stop).ConfigureAwait(false);
                }
                finally
                {
                    progress.SetBlocked(null);
                }

            default:
                await SkipAsync(error, stop).ConfigureAwait(false);
                return Outcome.Skipped;
        }
    }

    private async Task SkipAsync(UnreadableMessageException error, CancellationToken stop)
    {
        await (options.OnSkipped?.Invoke(error, stop) ?? Task.CompletedTask).ConfigureAwait(false);

        // Logs the 1st, 2nd, 4th, 8th and so on, so that many of them do not fill the log.
        if (BitOperations.IsPow2(++_skipped))
        {
            node.Logger.MessageSkipped(
                MessageLog.NameOf(options.Name), error.RawMessage.Topic, error.RawMessage.Id,
                _skipped, error.ReasonForLog);
        }
    }

    private async Task<Outcome> WaitAsync(
        UnreadableMessageException error, IDurableSubscription? durable, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, node.Stopping);
        LogWaiting(error);
        while (!error.IsTypeUnknown || types.Find(error.TypeName) is null)
        {
            await Task.Delay(CheckInterval, node.Time, ended.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            if (node.Stopping.IsCancellationRequested)
            {
                throw CallErrors.Stopped;
            }

            durable?.ThrowIfTakenOver();
            if (durable is not null && await durable.ReloadAsync(stop).ConfigureAwait(false))
            {
                return Outcome.Moved;
            }
        }

        return Outcome.Registered;
    }

    private void LogWaiting(UnreadableMessageException error)
    {
        var (topic, (position, index)) = (error.RawMessage.Topic, error.RawMessage.Position);
        var saved = options.Start is StartAt.AfterPosition
            ? $"position {position}.{index}"
            : $"cursor {error.RawMessage.Cursor}";
        var skip = options.Name is { } name
            ? "run: " + ShellCommand.Format(
                "gossip subscription reset", [topic, name, $"{position}.{index}"])
            : $"start the reader after the {saved} once it has handled the earlier messages. To "
                + "skip all such messages, set SubscribeOptions.OnUnreadable to Skip.";
        node.Logger.ReaderWaits(
            MessageLog.NameOf(options.Name), topic, error.RawMessage.Id, error.ReasonForLog, skip);
    }
}
