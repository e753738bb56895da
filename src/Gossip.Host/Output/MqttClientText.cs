using Gossip.Actors.Api.Options.Keys;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Output;

/// <summary>Prints MQTT clients. Ids, users and names are text that the clients chose.</summary>
internal static class MqttClientText
{
    private const string Unknown = "?";

    public static void PrintTable(
        IEnumerable<MqttClientShape> clients, Terminal terminal, ShortNames names) =>
        terminal.Table(
            clients,
            ("ID", c => c.Id),
            (Heading.Unless("USER", "-"), c => c.User.Length > 0 ? c.User : "-"),
            ("STATE", c => c.State), ("NODE", c => NodeOf(c, names)),
            ("ADDRESS", c => c.Address ?? Unknown),
            ("SINCE", c => Terminal.Time(c.Since)),
            (Heading.Wide("SUBSCRIPTIONS"), SubscriptionsOf), ("WAITING", WaitingOf));

    public static void PrintDetails(MqttClientDetailsShape details, Terminal terminal)
    {
        var (client, subscriptions) = details;
        (string Label, string Value)[] facts =
        [
            ("id", client.Id),
            ("user", client.User.Length > 0 ? client.User : "anonymous"),
            ("state", client.State),
            (client.State == "absent" ? "disconnected" : "connected", Terminal.Time(client.Since)),
            ("node", $"{client.NodeName} {client.Node ?? Unknown}".TrimStart()),
            ("address", client.Address ?? Unknown),
            ("protocol", client.ProtocolVersion is { } version ? $"MQTT {version}" : Unknown),
            ("keep-alive", SecondsOf(client.KeepAliveSeconds)),
            ("session expiry", SecondsOf(client.SessionExpirySeconds)),
            ("will", client.WillName ?? "none"),
            ("waiting", WaitingOf(client)),
            ("subscriptions", SubscriptionsOf(client)),
        ];
        foreach (var (label, value) in facts)
        {
            terminal.PrintItem($"{label,-16}{ControlCharacters.Escape(value)}");
        }

        if (subscriptions.Length > 0)
        {
            terminal.Print("");
            terminal.Table(subscriptions, ("QOS", s => s.Qos), ("FILTER", s => s.Filter));
        }

        if (client.SubscriptionCount > subscriptions.Length)
        {
            terminal.Note("Only the client's own node can show all of its subscriptions.");
        }
    }

    private static string NodeOf(MqttClientShape client, ShortNames names) => client switch
    {
        { NodeName: { } name } => name,
        { Node: { } did } => names.Node(did),
        _ => Unknown,
    };

    private static string SubscriptionsOf(MqttClientShape client) =>
        client.SubscriptionCount is { } count ? $"{count}" : Unknown;

    private static string WaitingOf(MqttClientShape client) => client.Waiting is { } count
        ? $"{count}{(client.MayHaveMoreWaiting ? "+" : "")}"
        : Unknown;

    private static string SecondsOf(long? seconds) => seconds switch
    {
        null => Unknown,
        0 => "none",
        _ => Units.Show(TimeSpan.FromSeconds(seconds.Value)),
    };
}
