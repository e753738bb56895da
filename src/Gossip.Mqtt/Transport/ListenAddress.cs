using System.Net;

namespace Gossip.Mqtt.Transport;

/// <summary>An element of <see cref="MqttOptions.Listen"/>.</summary>
internal sealed record ListenAddress(string Scheme, IPEndPoint EndPoint)
{
    public AddressQuery Query { get; init; } = AddressQuery.Empty;

    /// <summary>The address without its query.</summary>
    public string Location => $"{Scheme}://{EndPoint}";

    public bool HasTls => Scheme is "mqtts" or "wss";

    public bool IsWebSocket => Scheme is "ws" or "wss";

    public bool IsLoopback => IPAddress.IsLoopback(EndPoint.Address);

    public override string ToString() => $"{Location}{Query}";

    /// <summary>Describes the protections that its query turns off.</summary>
    public IEnumerable<string> DescribeRisks()
    {
        if (IsWebSocket && Query.CheckOrigin == false)
        {
            yield return $"Any web page can use {Location} through its visitor's browser, because "
                + "the address has check-origin=false. If you know the origins of your clients, "
                + "list them in mqtt.origins instead.";
        }

        if (HasTls && Query.ExtraCiphers is not null)
        {
            yield return $"Clients of {Location} can use weaker cipher suites, because the address "
                + "has extra-ciphers. Remove that setting if no device needs it.";
        }
    }

    public static ListenAddress? TryParse(string text)
    {
        var halves = text.Split('?', 2);
        var query = halves.Length == 2 ? AddressQuery.TryParse(halves[1]) : AddressQuery.Empty;
        var parts = halves[0].TrimEnd('/').Split("://", 2);
        var scheme = parts.Length == 2 ? parts[0] : "mqtt";
        var rest = parts[^1].Replace("localhost:", "127.0.0.1:", StringComparison.Ordinal);
        return query is not null
            && scheme is "mqtt" or "mqtts" or "ws" or "wss"
            && IPEndPoint.TryParse(rest, out var endPoint)
            && rest.EndsWith($":{endPoint.Port}", StringComparison.Ordinal)
                ? new(scheme, endPoint) { Query = query }
                : null;
    }
}
