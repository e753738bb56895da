using System.Collections.Immutable;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Sessions;

/// <summary>The subscriptions of a session, which decide how it gets each message.</summary>
internal sealed class SubscriptionList(ClientKey client, ImmutableArray<ClientSubscription> stored)
{
    /// <summary>Any thread may read it.</summary>
    public ImmutableArray<ClientSubscription> All { get; private set; } = stored;

    public IEnumerable<string> UnsharedFilters => All.Where(s => !s.IsShared).Select(s => s.Filter);

    /// <summary>Whether the client gets messages that arrived while it was away.</summary>
    public bool WantsStored => All.Any(s => s is { IsShared: false, Qos: > 0 });

    /// <summary>
    /// Whether the session has ever had a subscription with QoS 2. Its exchanges can outlast it.
    /// </summary>
    public bool HasUsedQos2 { get; set; }

    public ClientSubscription? Find(string filter) => All.FirstOrDefault(s => s.Filter == filter);

    /// <summary>Replacing a subscription does not interrupt its messages.</summary>
    public void Set(ClientSubscription subscription)
    {
        HasUsedQos2 |= subscription.Qos == 2;
        All = Find(subscription.Filter) is { } old
            ? All.Replace(old, subscription with { Since = old.Since, GroupStart = old.GroupStart })
            : All.Add(subscription);
    }

    public void Remove(string filter) => All = All.RemoveAll(s => s.Filter == filter);

    /// <summary>
    /// Combines all subscriptions that want a message: it is sent once, with the highest QoS and
    /// all identifiers. Returns null if there is none.
    /// </summary>
    public PublishFields? Match(Publication message, Bookmark after)
    {
        PublishFields? fields = null;
        foreach (var subscription in All)
        {
            if (!subscription.IsShared && after.IsAfter(subscription.Since)
                && Wants(subscription, message))
            {
                fields = Apply(subscription, message, fields ?? default);
            }
        }

        return fields;
    }

    public bool Wants(ClientSubscription subscription, Publication message) =>
        TopicFilter.Matches(subscription.Filter, message.Name)
        && !(subscription.NoLocal && MqttHeaders.PublisherIn(message.Headers) == client);

    public static PublishFields Apply(
        ClientSubscription subscription, Publication message, PublishFields others = default) =>
        new(
            Math.Max(others.Qos, Math.Min(subscription.Qos, message.Qos)),
            others.Retain || (subscription.RetainAsPublished && message.IsRetained),
            subscription.Id == 0
                ? others.SubscriptionIds
                : [.. others.SubscriptionIds ?? [], subscription.Id]);
}
