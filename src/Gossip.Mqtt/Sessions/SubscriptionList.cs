using System.Collections.Immutable;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;
using Table = System.Collections.Immutable.ImmutableSortedDictionary<
    string, Gossip.Mqtt.Sessions.ClientSubscription>;

namespace Gossip.Mqtt.Sessions;

/// <summary>The subscriptions of a session, which decide how it gets each message.</summary>
/// <remarks>Any thread may read the properties and call the methods that find.</remarks>
internal sealed class SubscriptionList
{
    /// <summary>So few filters are tested one by one, which saves the memory of a tree.</summary>
    private const int UnindexedMax = 8;

    private readonly ClientKey _client;
    private readonly List<ClientSubscription> _candidates = [];
    private volatile Table _table =
        ImmutableSortedDictionary.Create<string, ClientSubscription>(StringComparer.Ordinal);

    private FilterTree<ClientSubscription>? _tree;
    private int _wantingStored;
    private int _systemFilters;

    public SubscriptionList(ClientKey client, ImmutableArray<ClientSubscription> stored)
    {
        _client = client;
        foreach (var subscription in stored)
        {
            Put(subscription);
        }
    }

    /// <summary>A copy of all subscriptions.</summary>
    public ImmutableArray<ClientSubscription> All => [.. _table.Values];

    public int Count => _table.Count;

    /// <summary>Is another object after each change.</summary>
    public object Revision => _table;

    /// <summary>The bytes that the subscriptions need in a record.</summary>
    public int StoredBytes { get; private set; }

    public IEnumerable<string> UnsharedFilters => Unshared.Select(s => s.Filter);

    /// <summary>Whether the client gets messages that arrived while it was away.</summary>
    public bool WantsStored => _wantingStored > 0;

    /// <summary>
    /// Whether the session has ever had a subscription with QoS 2. Its exchanges can outlast it.
    /// </summary>
    public bool HasUsedQos2 { get; set; }

    /// <summary>Whether the session outlasts its connection.</summary>
    public bool IsPersistent { get; init; }

    /// <summary>The number of the present connection if the client is a bridge.</summary>
    public long? BridgeConnection { get; init; }

    public bool HasSystemFilters => _systemFilters > 0;

    private IEnumerable<ClientSubscription> Unshared => _table.Values.Where(s => !s.IsShared);

    public ClientSubscription? Find(string filter) => _table.GetValueOrDefault(filter);

    /// <summary>
    /// Returns the subscription through which the client gets the requests to a name, or null. A
    /// filter with wildcards must name the client, or else a logger would take the requests away
    /// from a device.
    /// </summary>
    public ClientSubscription? FindForRequest(string name) => Find(name) ?? Unshared.FirstOrDefault(
        s => TopicFilter.Matches(s.Filter, name) && TopicFilter.HasLevel(s.Filter, _client.Id));

    /// <summary>Replacing a subscription does not interrupt its messages.</summary>
    public void Set(ClientSubscription subscription)
    {
        HasUsedQos2 |= subscription.Qos == 2;
        Put(Find(subscription.Filter) is not { } old ? subscription : subscription with
        {
            Since = old.Since,
            Start = old.Qos > 0 ? old.Start : subscription.Start,
            MadeAt = old.MadeAt,
            GroupStart = old.GroupStart,
        });
    }

    public void MoveGroupStart(string filter, string cursor)
    {
        if (Find(filter) is { } subscription)
        {
            Put(subscription with { GroupStart = cursor });
        }
    }

    public void Remove(string filter)
    {
        var old = Find(filter);
        _table = _table.Remove(filter);
        Unindex(old);
    }

    /// <summary>Restarts the subscriptions with QoS 0, because nothing waits for them.
    /// </summary>
    public void RestartQos0At(TopicPlace place)
    {
        foreach (var subscription in Unshared.Where(s => s.Qos == 0))
        {
            Put(subscription with { Since = place.Next });
        }
    }

    /// <summary>
    /// Combines all subscriptions that want a message: it is sent once, with the highest QoS and
    /// all identifiers. Returns null if there is none.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="source">If given, the subscriptions that began after it do not count.</param>
    public PublishFields? Match(Publication message, PlacedMessage? source = null) =>
        SystemNames.IsFigure(message.Name) ? null : Combine(message, source);

    /// <summary>Does the same as <see cref="Match"/> for one of the listener's own values.
    /// </summary>
    public PublishFields? MatchFigure(Publication value) => Combine(value, source: null);

    /// <summary>
    /// Whether a new subscription gets a retained message. A bridge also gets those of its earlier
    /// connections, because it has lost what it has not published again.
    /// </summary>
    public bool WantsRetained(ClientSubscription subscription, Publication message) =>
        TopicFilter.Matches(subscription.Filter, message.Name)
        && !SystemNames.IsFigure(message.Name)
        && (!IsEcho(subscription, message) || PrecedesBridge(message));

    public static PublishFields Apply(
        ClientSubscription subscription, Publication message, PublishFields others = default) =>
        new(
            Math.Max(others.Qos, Math.Min(subscription.Qos, message.Qos)),
            others.Retain || (subscription.RetainAsPublished && message.IsRetained),
            subscription.Id == 0
                ? others.SubscriptionIds
                : [.. others.SubscriptionIds ?? [], subscription.Id]);

    private PublishFields? Combine(Publication message, PlacedMessage? source)
    {
        PublishFields? fields = null;
        _tree?.Match(message.Name, _candidates);
        foreach (var subscription in _candidates)
        {
            if (TopicFilter.Matches(subscription.Filter, message.Name)
                && !IsEcho(subscription, message)
                && (source is null || !subscription.BeganAfter(source, IsPersistent)))
            {
                fields = Apply(subscription, message, fields ?? default);
            }
        }

        return fields;
    }

    private bool IsEcho(ClientSubscription subscription, Publication message) =>
        subscription.NoLocal && MqttHeaders.PublisherIn(message.Headers) == _client;

    private bool PrecedesBridge(Publication message) =>
        MqttHeaders.NumberIn(message.Headers, MqttHeaders.Connection) < BridgeConnection;

    private void Put(ClientSubscription subscription)
    {
        var old = Find(subscription.Filter);
        _table = _table.SetItem(subscription.Filter, subscription);
        Unindex(old);
        Index(subscription);
    }

    private void Index(ClientSubscription subscription)
    {
        StoredBytes += RecordRoom.SizeOf(subscription);
        if (subscription.IsShared)
        {
            return;
        }

        _wantingStored += subscription.Qos > 0 ? 1 : 0;
        _systemFilters += SystemNames.Includes(subscription.Filter) ? 1 : 0;
        if (_tree is not null)
        {
            _tree.Add(subscription.Filter, subscription);
            return;
        }

        _candidates.Add(subscription);
        if (_candidates.Count > UnindexedMax)
        {
            _tree = new();
            _candidates.ForEach(candidate => _tree.Add(candidate.Filter, candidate));
        }
    }

    private void Unindex(ClientSubscription? subscription)
    {
        StoredBytes -= subscription is null ? 0 : RecordRoom.SizeOf(subscription);
        if (subscription is { IsShared: false })
        {
            _wantingStored -= subscription.Qos > 0 ? 1 : 0;
            _systemFilters -= SystemNames.Includes(subscription.Filter) ? 1 : 0;
            _tree?.Remove(subscription.Filter, subscription);
            _candidates.Remove(subscription);
        }
    }
}
