using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Finds the failing messages of a consumer group, which its state names only by their places in
/// the logs, and makes an operator's commands for them. Thread-safe.
/// </summary>
internal sealed class FailingMessages(StoreAccess storage, GroupTopicReader reader)
{
    /// <summary>Reads those that this node holds, beginning with the earliest failure.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async IAsyncEnumerable<FailingMessage> ReadAsync(
        TopicId topic, GroupState state, [EnumeratorCancellation] CancellationToken stop)
    {
        var logs = reader.LogsOf(topic);
        var givenUp = state.OpenCommands.All.Where(command => command.GivesUp)
            .Select(command => (command.Log, command.Slot)).ToHashSet();
        (Entry? Entry, ImmutableArray<Payload> Payloads) last = (null, []);
        foreach (var (bucket, failed) in state.Failing
            .OrderBy(each => (each.Message.Since, each.Message.Log, each.Message.Slot)))
        {
            var (seq, index) = (failed.Slot.Seq, failed.Slot.Index);
            if (!logs.TryGetValue(failed.Log, out var log))
            {
                continue;
            }

            if (last.Entry?.Dot != new Dot(log, seq))
            {
                var read = await storage
                    .AskAsync(store => store.ReadAsync(topic, log, new(seq, seq), 1, 1, stop))
                    .ConfigureAwait(false);
                last = read is [var found] ? (found, found.PayloadsInPlace) : (null, []);
            }

            if (last.Entry is { } entry
                && last.Payloads.ElementAtOrDefault(index) is { IsErased: false } payload)
            {
                var hasTimes = !state.Records.All[bucket].IsAbridged;
                yield return new($"{new MessageReference(entry.Id, index)}", failed.Count)
                {
                    TypeName = ContentTypes.TypeNameIn(payload.Headers),
                    PartitionKey = payload.HeaderOf(Buckets.KeyHeader),
                    FailingSince = hasTimes ? TimeOf(failed.Since) : null,
                    NextAttempt = hasTimes ? TimeOf(failed.RetryAt) : null,
                    LastError = failed.Error,
                    IsGivenUp = givenUp.Contains((failed.Log, failed.Slot)),
                };
            }
        }
    }

    /// <summary>Returns null unless this node holds a message with this id.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<(LogKey, MessageSlot)?> LocateAsync(string message, CancellationToken stop) =>
        MessageReference.Parse(message) is { } id
        && await storage.AskAsync(store => store.FindAsync(id.Entry, stop)).ConfigureAwait(false)
            is { Dot: var dot }
            ? (LogKey.Of(dot.Log), new MessageSlot(dot.Seq, id.Index))
            : null;

    /// <summary>Returns a command that the state will keep, and that a worker will obey.</summary>
    /// <exception cref="GossipException">
    /// failing-message-unknown, failing-message-refused, give-ups-too-many.
    /// </exception>
    public static FailureCommand CommandFor(
        GroupState state, string id, (LogKey, MessageSlot)? place, bool givesUp, long now)
    {
        var (bucket, failed) =
            state.Failing.FirstOrDefault(each => (each.Message.Log, each.Message.Slot) == place);
        if (!failed.HasFailed)
        {
            throw new GossipException(
                GossipErrorCodes.FailingMessageUnknown,
                $"This node does not know '{id}' as a failing message of the group. It may have "
                + "been handled, or have become a dead letter. Use an id from the list of the "
                + "group's failing messages.");
        }

        if (state.Records.All[bucket].IsAbridged)
        {
            throw new GossipException(
                GossipErrorCodes.FailingMessageRefused,
                $"The failures of message {id} were recorded by a node of release 0.6.0, whose "
                + "workers take no such commands. Try again when an upgraded worker has it.");
        }

        var open = state.OpenCommands.All;
        var former = open.FirstOrDefault(command => (command.Log, command.Slot) == place);
        if (former is { GivesUp: true })
        {
            return givesUp ? former : throw new GossipException(
                GossipErrorCodes.FailingMessageRefused,
                $"The message {id} was given up. When a worker has written its dead letter, retry "
                + "that.");
        }

        // The clock of the node that made the former command may be ahead.
        var time = Math.Max(now, (former?.Time ?? 0) + 1);
        return open.Count(command => command.GivesUp) < FailureCommands.CountMax
            ? new(bucket, failed.Log, failed.Slot, failed.Since, givesUp, time)
            : throw new GossipException(
                GossipErrorCodes.GiveUpsTooMany,
                $"The message {id} is unchanged, because {FailureCommands.CountMax} messages that "
                + "were given up still wait for a worker. Start the group's workers, and try again "
                + "when they have written those dead letters.");
    }

    /// <summary>The time comes from another node, and may be beyond the calendar.</summary>
    private static DateTimeOffset TimeOf(long milliseconds) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(milliseconds, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
