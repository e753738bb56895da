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

    /// <exception cref="GossipException">cursor-invalid.</exception>
    public MqttClientPage List(MqttClientQuery query)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(query.Limit, 1);
        var view = createView();
        var start = FindStart(query, view);
        var rest = ListKeysFrom(start.Last ?? new("", ""))
            .Where(key => key != start.Last)
            .SelectMany(FindOne)
            .Where(client => Matches(client, query, view));
        var page = new List<MqttClientInfo>();
        var end = start;
        foreach (var client in rest)
        {
            if (page.Count == query.Limit)
            {
                return new(page, start.Total, end.ToString());
            }

            page.Add(view.Describe(client, withSubscriptions: false));
            end = start with { Last = client.Key };
        }

        return new(page, start.Total, null);
    }

    public MqttClientInfo Describe(string id, string? user) =>
        createView().Describe(Find(id, user), withSubscriptions: true);

    /// <exception cref="GossipException">mqtt-client-unknown, mqtt-client-ambiguous.</exception>
    public KnownClient Find(string id, string? user)
    {
        ArgumentNullException.ThrowIfNull(id);
        IEnumerable<ClientKey> keys = user is null
            ? ListKeysFrom(new("", id)).TakeWhile(key => key.Id == id)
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

    private PageCursor FindStart(MqttClientQuery query, ClientView view) =>
        string.IsNullOrEmpty(query.After)
            ? new(FindAll().Count(client => Matches(client, query, view)), Last: null)
            : PageCursor.TryParse(query.After) ?? throw new GossipException(
                GossipErrorCodes.CursorInvalid,
                "The start of the page of MQTT clients is invalid. Pass the value of 'next' from "
                + "the previous page, or nothing for the first page.");

    /// <summary>Merges the ordered keys of the connections and of the records.</summary>
    private IEnumerable<ClientKey> ListKeysFrom(ClientKey first)
    {
        using var own = registry.ListKeysFrom(first).GetEnumerator();
        using var stored = directory.ListKeysFrom(first).GetEnumerator();
        var (hasOwn, hasStored) = (own.MoveNext(), stored.MoveNext());
        while (hasOwn || hasStored)
        {
            var order = !hasStored ? -1
                : !hasOwn ? 1
                : ClientKey.Order.Compare(own.Current, stored.Current);
            yield return order <= 0 ? own.Current : stored.Current;
            hasOwn = order <= 0 ? own.MoveNext() : hasOwn;
            hasStored = order >= 0 ? stored.MoveNext() : hasStored;
        }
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
