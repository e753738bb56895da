using System.Net;

namespace Gossip.Mqtt.Transport;

/// <summary>An element of <see cref="MqttOptions.Listen"/>.</summary>
internal sealed record ListenAddress(string Scheme, IPEndPoint EndPoint)
{
    public bool HasTls => Scheme is "mqtts" or "wss";

    public bool IsWebSocket => Scheme is "ws" or "wss";

    public bool IsLoopback => IPAddress.IsLoopback(EndPoint.Address);

    public override string ToString() => $"{Scheme}://{EndPoint}";

    public static ListenAddress? TryParse(string text)
    {
        var parts = text.TrimEnd('/').Split("://", 2);
        var scheme = parts.Length == 2 ? parts[0] : "mqtt";
        var rest = parts[^1].Replace("localhost:", "127.0.0.1:", StringComparison.Ordinal);
        return scheme is "mqtt" or "mqtts" or "ws" or "wss"
            && IPEndPoint.TryParse(rest, out var endPoint)
            && rest.EndsWith($":{endPoint.Port}", StringComparison.Ordinal)
                ? new(scheme, endPoint)
                : null;
    }
}
