using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Connections;

/// <summary>
/// Tells a connection's sender when values under $SYS are due. It has a timer only while the client
/// subscribes to them.
/// </summary>
internal sealed class FigureSchedule(
    ListenerContext context, FigureSource figures, ActiveSession session)
{
    private FigureFeed? _feed;

    /// <summary>A resumed session may come from another node, so it gets the values at once.
    /// </summary>
    private Task? _interval =
        session.State.Subscriptions.HasSystemFilters ? Task.CompletedTask : null;

    private FigureFeed Feed => _feed ??= new(session.State.Subscriptions, session.Terms.Reading);

    /// <summary>Notes a subscription that wants retained messages.</summary>
    public void NoteSubscribed(string filter)
    {
        if (SystemNames.Includes(filter))
        {
            using var scope = session.Gate.EnterScope();
            Feed.AddNew(filter);
        }
    }

    /// <summary>Call it before the subscription is removed.</summary>
    public void NoteUnsubscribed(string filter)
    {
        using var scope = session.Gate.EnterScope();
        _feed?.Remove(filter);
    }

    /// <summary>Returns the present values if any are due. Call it without the session's lock.
    /// </summary>
    public Publication[]? ReadIfDue() =>
        session.State.Subscriptions.HasSystemFilters && IsDue() ? figures.Read() : null;

    /// <summary>
    /// Returns the messages to send now, and begins the next interval if the last one has ended.
    /// Call it with the session's lock.
    /// </summary>
    public List<Outbound> PrepareDue(Publication[] values)
    {
        var messages = Feed.AnswerNewFilters(values);
        if (_interval is { IsCompleted: false })
        {
            return messages;
        }

        // A first subscription begins with the present values, also if it does not want them.
        var changes = Feed.UpdateKnownValues(values);
        messages.AddRange(_interval is null ? [] : changes);
        _interval = session.WakeAfterAsync(context.Options.FigureInterval);
        return messages;
    }

    private bool IsDue()
    {
        using var scope = session.Gate.EnterScope();
        return _interval is not { IsCompleted: false } || Feed.HasNewFilters;
    }
}
