using System.Globalization;

namespace Gossip.Mqtt.Topics;

/// <summary>What a listener says about itself, with Mosquitto's names and formats.</summary>
internal sealed record BrokerFigures
{
    public static IEnumerable<string> Names =>
        new BrokerFigures().ToTexts().Select(figure => figure.Name);

    public string Version { get; init; } = "";

    public TimeSpan Uptime { get; init; }

    public int Connected { get; init; }

    /// <summary>The persistent sessions whose clients are not connected to any node.</summary>
    public int Disconnected { get; init; }

    public int MostConnected { get; init; }

    public int Subscriptions { get; init; }

    public int Retained { get; init; }

    public (long Packets, long Messages, long Bytes) Received { get; init; }

    public (long Packets, long Messages, long Bytes) Sent { get; init; }

    public (string Name, string Text)[] ToTexts() =>
    [
        ("$SYS/broker/version", $"gossip version {Version}"),
        ("$SYS/broker/uptime", $"{Format((long)Uptime.TotalSeconds)} seconds"),
        ("$SYS/broker/clients/connected", Format(Connected)),
        ("$SYS/broker/clients/active", Format(Connected)),
        ("$SYS/broker/clients/disconnected", Format(Disconnected)),
        ("$SYS/broker/clients/inactive", Format(Disconnected)),
        ("$SYS/broker/clients/total", Format(Connected + Disconnected)),
        ("$SYS/broker/clients/maximum", Format(MostConnected)),
        ("$SYS/broker/messages/received", Format(Received.Packets)),
        ("$SYS/broker/messages/sent", Format(Sent.Packets)),
        ("$SYS/broker/publish/messages/received", Format(Received.Messages)),
        ("$SYS/broker/publish/messages/sent", Format(Sent.Messages)),
        ("$SYS/broker/bytes/received", Format(Received.Bytes)),
        ("$SYS/broker/bytes/sent", Format(Sent.Bytes)),
        ("$SYS/broker/subscriptions/count", Format(Subscriptions)),
        ("$SYS/broker/retained messages/count", Format(Retained)),
    ];

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);
}
