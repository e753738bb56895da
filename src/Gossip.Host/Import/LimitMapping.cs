using System.Globalization;
using Gossip.Host.Configuration;
using Gossip.Mqtt;

namespace Gossip.Host.Import;

/// <summary>Carries Mosquitto's limits over, as far as the node's ranges allow.</summary>
internal sealed class LimitMapping(MosquittoSection broker, ImportNotes notes)
{
    private const long KiB = 1024;
    private const long Day = 24 * 3600;
    private const string Seconds = "seconds";

    /// <summary>Mosquitto has no limit, but each one slows the node, as it reads all messages.
    /// </summary>
    public const int SharedSubscriptionsMax = 128;

    private static readonly MqttOptions Defaults = new();

    private static readonly string RefusesLargeMessages =
        $"refuses and logs each message above {Defaults.MaxPayloadBytes / KiB} KiB.";

    public IEnumerable<ImportedSetting> Map(IEnumerable<MosquittoSection> listeners) =>
        [.. MapConnections([.. listeners]), .. MapSessions(), .. MapPayloads()];

    /// <summary>In Mosquitto, zero and negative numbers mean that there is no limit.</summary>
    private static (MosquittoLine Line, long Value)? LimitIn(MosquittoSection section, string name)
    {
        var line = section[name];
        return line?.ToNumber(int.MinValue) is > 0 and long value ? (line!, value) : null;
    }

    private (MosquittoLine Line, long Value)? Lowest(params string[] names) =>
        names.Select(name => LimitIn(broker, name)).MinBy(limit => limit?.Value);

    private IEnumerable<ImportedSetting> MapConnections(MosquittoSection[] listeners)
    {
        var limits = listeners.Select(listener => LimitIn(listener, "max_connections"))
            .OfType<(MosquittoLine Line, long Value)>().ToArray();
        var lowest = Lowest("global_max_connections", "global_max_clients");
        var sum = limits.Sum(limit => limit.Value);
        var isEachLimited = limits.Length > 0 && limits.Length == listeners.Length;
        if (isEachLimited && (lowest is null || sum < lowest.Value.Value))
        {
            lowest = (limits[0].Line, sum);
        }

        foreach (var (line, _) in limits.Where(_ => listeners.Length > 1))
        {
            notes.Drop(line, "The node has one limit for all addresses, mqtt.connections-max"
                + (isEachLimited ? ", which is at most the sum of these limits." : "."));
        }

        if (lowest is var (source, value))
        {
            yield return Clamp("mqtt.connections-max", source, value, "clients");
        }
        else
        {
            RemarkOnLimit(Defaults.MaxConnections, "connections", "mqtt.connections-max");
        }

        RemarkOnLimit(
            Defaults.MaxSubscriptions, "subscriptions of each client", "mqtt.subscriptions-max");

        const string Shared = "mqtt.shared-subscriptions-max";
        RemarkOnLimit(SharedSubscriptionsMax, "shared subscriptions of each user", Shared);
        yield return new(Shared, (long)SharedSubscriptionsMax);
    }

    private void RemarkOnLimit(int limit, string things, string key) => notes.Remark(null,
        "Unlike Mosquitto, the node accepts at most "
        + limit.ToString("N0", CultureInfo.InvariantCulture)
        + $" {things}. To change that, set {key}.");

    private IEnumerable<ImportedSetting> MapSessions()
    {
        const string Expiry = "mqtt.session-expiry-max";
        yield return broker["persistent_client_expiration"] is { } expiry
            ? Clamp(Expiry, expiry, expiry.ToSeconds(), Seconds)
            : new(Expiry, "3650 d", "Mosquitto keeps the sessions of absent clients forever.");

        if (LimitIn(broker, "max_queued_bytes") is var (queue, bytes))
        {
            yield return Clamp("mqtt.queue-bytes-max", queue, bytes, "bytes");
        }

        if (LimitIn(broker, "max_keepalive") is (var keepAlive, < ushort.MaxValue and var seconds))
        {
            notes.Remark(keepAlive, "The node applies this limit only to clients of MQTT 5.");
            yield return Clamp("mqtt.keep-alive-max", keepAlive, seconds, Seconds);
        }
    }

    private IEnumerable<ImportedSetting> MapPayloads()
    {
        if (Lowest("message_size_limit", "max_packet_size") is not var (line, limit))
        {
            notes.Remark(null, $"Unlike Mosquitto, the node {RefusesLargeMessages}");
            yield break;
        }

        if (line.Name is "max_packet_size")
        {
            notes.Remark(line, "The node applies this limit to the payload, not to the packet.");
        }

        if (limit > Defaults.MaxPayloadBytes)
        {
            notes.ReportLoss(line, $"The node {RefusesLargeMessages}");
            yield break;
        }

        // Session records must fit into the node's limit, so that one is never lowered.
        yield return new("mqtt.payload-bytes-max", limit);
    }

    private static string Duration(long seconds) =>
        seconds % Day == 0 ? $"{seconds / Day} d" : $"{seconds} s";

    private ImportedSetting Clamp(string key, MosquittoLine line, long value, string unit)
    {
        var (min, max) = Schema.ByPath[$"gossip.{key}"].Bounds!.Value;
        var scale = unit == Seconds ? TimeSpan.TicksPerSecond : 1;
        var result = Math.Clamp(value, min / scale, max / scale);
        if (result != value)
        {
            notes.Remark(line, $"The limit is {result} {unit}, the nearest that the node allows.");
        }

        return unit == Seconds ? new(key, Duration(result)) : new(key, result);
    }
}
