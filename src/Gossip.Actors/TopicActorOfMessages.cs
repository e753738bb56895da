using System.Numerics;
using Akka.Event;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>
/// A topic actor for messages of one type, which must be listed in <see cref="MessageTypes"/>. For
/// several kinds of messages use their base type, with
/// <see cref="System.Text.Json.Serialization.JsonDerivedTypeAttribute"/>.
/// </summary>
public abstract class TopicActor<T> : TopicActor
    where T : notnull
{
    private long _others;

    /// <summary>Entry that holds the current message, with its author and time.</summary>
    protected DeliveredEntry Entry { get; private set; } = null!;

    /// <summary>Handles the next message; see <see cref="TopicActor.OnEntryAsync"/>.</summary>
    protected abstract Task OnMessageAsync(T message, CancellationToken stop);

    /// <summary>
    /// Handles a payload that is no readable <typeparamref name="T"/>. By default it is logged and
    /// skipped, because every author in the topic can send one. To park the actor instead, override
    /// this and throw <paramref name="reason"/>.
    /// </summary>
    /// <param name="payload">As it was published.</param>
    /// <param name="reason">message-type-unknown, message-unreadable.</param>
    /// <param name="stop">Cancelled when the node stops.</param>
    protected virtual Task OnOtherAsync(
        Payload payload, GossipException reason, CancellationToken stop)
    {
        // Logs the 1st, 2nd, 4th, 8th …, so that many of them do not fill the log.
        if (BitOperations.IsPow2(++_others))
        {
            Context.GetLogger().Warning(
                "passed over a payload of {0} that is no {1} ({2} until now): {3}",
                Entry.Entry.Id, typeof(T).Name, _others, reason.Message);
        }

        return Task.CompletedTask;
    }

    protected sealed override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        Entry = entry;
        return ForEachMessageAsync(entry, payload => Read(payload, out var reason) is T message
            ? OnMessageAsync(message, stop)
            : OnOtherAsync(payload, reason!, stop));
    }

    private object? Read(Payload payload, out GossipException? reason)
    {
        try
        {
            var message = Messages.Read(payload);
            reason = message is T ? null : new(
                "message-type-unknown",
                $"A payload is a {message.GetType().Name}, and this actor takes {typeof(T).Name}.");
            return message;
        }
        catch (GossipException e)
        {
            reason = e;
            return null;
        }
    }
}
