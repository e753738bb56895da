using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Decides which of the listener's values under $SYS a connection is sent. They have QoS 0, and no
/// stored message is delivered under their names, so they need no place in a session's order.
/// </summary>
internal sealed class FigureFeed(SubscriptionList subscriptions, ClientRights rights)
{
    private readonly HashSet<string> _newFilters = [];
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _known = [];

    public bool HasNewFilters => _newFilters.Count > 0;

    /// <summary>Notes a subscription that wants the present values.</summary>
    public void AddNew(string filter) => _newFilters.Add(filter);

    public void Remove(string filter) => _newFilters.Remove(filter);

    /// <summary>Returns the retained messages of the new subscriptions.</summary>
    public List<Outbound> AnswerNewFilters(Publication[] values)
    {
        List<Outbound> messages =
        [
            .. from filter in _newFilters
               let subscription = subscriptions.Find(filter)!
               from value in values
               where TopicFilter.Matches(filter, value.Name) && rights.Allows(value.Name)
               let fields = SubscriptionList.Apply(subscription, value)
               select new Outbound(value, fields with { Retain = true }),
        ];
        _newFilters.Clear();
        messages.ForEach(sent => _known[sent.Message.Name] = sent.Message.Payload);
        return messages;
    }

    /// <summary>Returns the subscribed values that differ from those that the client knows.
    /// </summary>
    public List<Outbound> UpdateKnownValues(Publication[] values)
    {
        List<Outbound> messages = [];
        foreach (var value in values.Where(IsChanged))
        {
            _known[value.Name] = value.Payload;
            if (rights.Allows(value.Name) && subscriptions.MatchFigure(value) is { } fields)
            {
                messages.Add(new(value, fields));
            }
        }

        return messages;
    }

    private bool IsChanged(Publication value) =>
        !_known.TryGetValue(value.Name, out var known)
        || !known.Span.SequenceEqual(value.Payload.Span);
}
