using System.Text;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt.Connections;

/// <summary>Collects the values under $SYS when a subscriber needs them. Thread-safe.</summary>
internal sealed class FigureSource(
    ListenerContext context, ClientRegistry clients, LiveReader live, SessionDirectory directory,
    Func<int> countRetained)
{
    /// <summary>Counting the sessions takes a while, so all subscribers share a result this long.
    /// </summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, string> Headers = new() { [MqttHeaders.Qos] = "0" };

    private readonly Lock _gate = new();
    private readonly long _startedAt = context.Time.GetTimestamp();
    private Publication[]? _values;
    private long _collectedAt;

    public Publication[] Read()
    {
        using var scope = _gate.EnterScope();
        var time = context.Time;
        if (_values is null || time.GetElapsedTime(_collectedAt) >= AgeMax)
        {
            _collectedAt = time.GetTimestamp();
            _values = Array.ConvertAll(Collect().ToTexts(), ToMessage);
        }

        return _values;
    }

    private static Publication ToMessage((string Name, string Text) figure) =>
        new(figure.Name, Encoding.UTF8.GetBytes(figure.Text), Headers) { IsRetained = true };

    private BrokerFigures Collect()
    {
        var (_, _, time, reports) = context;
        return new()
        {
            Version = typeof(FigureSource).Assembly.GetName().Version!.ToString(3),
            Uptime = time.GetElapsedTime(_startedAt),
            Connected = clients.Count,
            Disconnected = directory.Resumable.Count(
                record => record.DisconnectedAt is not null
                    && clients.Find(record.Client) is null),
            MostConnected = clients.HighestCount,
            Subscriptions = live.Subscriptions,
            Retained = countRetained(),
            Received = (reports.Input.Packets, reports.Received.Value, reports.Input.Bytes),
            Sent = (reports.Output.Packets, reports.Sent.Value, reports.Output.Bytes),
        };
    }
}
