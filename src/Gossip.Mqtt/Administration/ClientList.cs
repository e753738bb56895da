using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt.Administration;

/// <summary>Finds clients among the records of all nodes and the connections of this one.</summary>
internal sealed class ClientList(
    ListenerContext context, SessionDirectory directory, ClientRegistry registry,
    Func<ClientView> createView)
{
    /// <summary>Thousands of users can have the same client id.</summary>
    private const int NamedUsersMax = 20;

    private static readonly Comparer<ClientKey> Order = Comparer<ClientKey>.Create((a, b) =>
        string.CompareOrdinal(a.Id, b.Id) is not 0 and var order
            ? order
            : string.CompareOrdinal(a.Name, b.Name));

    public MqttClientPage List(MqttClientQuery query)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(query.Limit, 1);
        var view = createView();
        var matching = FindAll().Where(client => Matches(client, query, view)).ToList();
        var after = query.After is { Length: > 0 } text ? ClientKey.Parse(text) : null;
        var rest = after is null
            ? matching
            : matching.FindAll(client => Order.Compare(client.Key, after) > 0);
        var page = rest.OrderBy(client => client.Key, Order).Take(query.Limit).ToList();
        return new(
            page.ConvertAll(client => view.Describe(client, withSubscriptions: false)),
            matching.Count, rest.Count > page.Count ? page[^1].Key.ToString() : null);
    }

    public MqttClientInfo Describe(string id, string? user) =>
        createView().Describe(Find(id, user), withSubscriptions: true);

    /// <exception cref="GossipException">mqtt-client-unknown, mqtt-client-ambiguous.</exception>
    public KnownClient Find(string id, string? user)
    {
        ArgumentNullException.ThrowIfNull(id);
        IEnumerable<ClientKey> keys = user is null
            ? registry.FindKeys(id).Union(directory.FindKeys(id))
            : [new(user, id)];
        var found = keys.SelectMany(FindOne).ToList();
        var ofUser = user is null ? "" : $" and the user '{user}'";
        return found switch
        {
            [var only] => only,
            [] => throw new GossipException(
                GossipErrorCodes.MqttClientUnknown,
                $"No MQTT client with the id '{id}'{ofUser} is connected or has a session."),
            _ => throw new GossipException(
                GossipErrorCodes.MqttClientAmbiguous,
                $"Several users have an MQTT client with the id '{id}': {ListUsers(found)}. "
                + "Specify the user."),
        };
    }

    private static string ListUsers(List<KnownClient> clients)
    {
        var names = clients.Select(client => client.Key.Name).Order(StringComparer.Ordinal)
            .Take(NamedUsersMax).Select(name => name.Length > 0 ? $"'{name}'" : "'' (anonymous)");
        var more = clients.Count - NamedUsersMax;
        return string.Join(", ", names) + (more > 0 ? $" and {more} more" : "");
    }

    private static bool Matches(KnownClient client, MqttClientQuery query, ClientView view)
    {
        return (query.User is null || query.User == client.Key.Name)
            && (query.State is null || query.State == view.StateOf(client))
            && (Contains(client.Key.Id) || Contains(client.Key.Name)
                || Contains(client.Record.Details?.Address ?? ""));

        bool Contains(string text) =>
            text.Contains(query.Search ?? "", StringComparison.OrdinalIgnoreCase);
    }

    private IEnumerable<KnownClient> FindAll() =>
        Combine(registry.ListSessions(), directory.Records);

    private IEnumerable<KnownClient> FindOne(ClientKey key) => Combine(
        registry.Find(key)?.Session is { } session ? [session] : [],
        directory.Find(key) is { } record ? [record] : []);

    /// <summary>A connection at this listener is more current than any record of it.</summary>
    private IEnumerable<KnownClient> Combine(
        ActiveSession[] sessions, IEnumerable<SessionRecord> records)
    {
        var own = sessions
            .Where(session => session.IsAccepted && session.Control.CloseReason is null)
            .ToDictionary(session => session.Record.Client);
        var now = context.ExpiredBy;
        var others = records
            .Where(record => record.DisconnectedAt is null || record.CanResumeAt(now))
            .Where(record => !own.ContainsKey(record.Client));
        return own.Values.Select(session => new KnownClient(session.Record, session))
            .Concat(others.Select(record => new KnownClient(record, null)));
    }
}
