using System.Numerics;
using Akka.Event;
using Gossip.Actors.Features.TopicActors.Replay;

namespace Gossip.Actors;

/// <summary>
/// A topic actor for messages of one type, which must be listed in <see cref="MessageTypes"/>. For
/// several kinds of messages use their base type, with
/// <see cref="System.Text.Json.Serialization.JsonDerivedTypeAttribute"/>.
/// </summary>
public abstract class TopicActor<T> : TopicActor
    where T : notnull
{
    private readonly MessageSelection _selection = new(ReadPolicy.TopicActor);
    private MessageReader<T>? _reader;
    private long _others;
    private long _incomplete;

    /// <summary>The message that is being handled, with its id, headers, author and time.</summary>
    protected Message<T> CurrentMessage { get; private set; } = null!;

    /// <summary>Entry that holds the current message, with its author and time.</summary>
    protected DeliveredEntry Entry { get; private set; } = null!;

    internal sealed override bool HidesCopies => true;

    private protected sealed override IEnumerable<string> ReadableTypes =>
        MessageKinds.ReadableAs(typeof(T), Messages);

    /// <summary>Handles the next message; see <see cref="TopicActor.OnEntryAsync"/>.</summary>
    protected abstract Task OnMessageAsync(T message, CancellationToken stop);

    /// <summary>
    /// Handles a payload that is not a readable <typeparamref name="T"/>. By default it is skipped,
    /// because every author in the topic can send one, and logged unless it has another registered
    /// type. If its type is unknown, it is handled once a version of the actor knows that type. To
    /// park the actor instead, override this and throw <paramref name="reason"/>.
    /// </summary>
    /// <param name="payload">As it was published.</param>
    /// <param name="reason">message-type-unknown, message-unreadable.</param>
    /// <param name="stop">Cancelled when the node stops.</param>
    protected virtual Task OnOtherAsync(
        Payload payload, GossipException reason, CancellationToken stop)
    {
        // Logs the 1st, 2nd, 4th, 8th …, so that many of them do not fill the log.
        if (reason is UnreadableMessageException unreadable && BitOperations.IsPow2(++_others))
        {
            Context.GetLogger().Warning(
                "Skipped a message of entry {0} that cannot be read as {1} ({2} so far): {3}",
                Entry.Entry.Id, typeof(T).Name, _others, unreadable.ReasonForLog);
        }

        return Task.CompletedTask;
    }

    protected sealed override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        Entry = entry;
        var reader = _reader ??= new(Messages) { OnIncomplete = ReportIncomplete };
        var selected = _selection.Select(entry);
        var payloads = selected.Payloads;
        reader.Open(OwnTopic, entry, payloads);
        return ForEachMessageAsync(entry.Position, payloads, index =>
        {
            if (!selected.Includes(index))
            {
                return Task.CompletedTask;
            }

            if (reader.Read(OwnTopic, entry, index, out var error) is { } message)
            {
                CurrentMessage = message;
                return OnMessageAsync(message.Value, stop);
            }

            if (error is not null)
            {
                NoteSkipped(payloads[index]);
            }

            return OnOtherAsync(payloads[index], error ?? OtherType(payloads[index]), stop);
        });
    }

    private static GossipException OtherType(Payload payload) => new(
        "message-type-unknown",
        $"The message has the type '{MessageTypes.NameOf(payload)}', and this actor handles "
        + $"{typeof(T).Name}.");

    private void ReportIncomplete(GossipException reason)
    {
        if (BitOperations.IsPow2(++_incomplete))
        {
            Context.GetLogger().Warning(
                "A message of entry {0} lacks a required member, which gets its default value "
                + "({1} so far): {2}",
                Entry.Entry.Id, _incomplete, reason.Message);
        }
    }
}
