using System.Globalization;
using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Storage;

/// <summary>The keys of the clients topic: session records, and the listeners' heartbeats.
/// </summary>
internal sealed class SessionStore(ListenerContext context, ListenerTopic topic)
{
    /// <summary>
    /// How long an expired record stays in the topic. With the node's default of a day, 20 connects
    /// a second with random client ids would fill it.
    /// </summary>
    public static readonly TimeSpan KeepExpired = TimeSpan.FromHours(1);

    private const string ListenerPrefix = "listener/";

    /// <summary>
    /// How long a record outlasts its session. The next connection reads its version, so that it
    /// wins even if the clocks of two nodes differ by this much.
    /// </summary>
    private static readonly TimeSpan Afterlife = TimeSpan.FromMinutes(10);

    /// <summary>Returns the listener whose heartbeat has this key, or null.</summary>
    public static long? ListenerOf(string key) =>
        key.StartsWith(ListenerPrefix, StringComparison.Ordinal) && long.TryParse(
            key.AsSpan(ListenerPrefix.Length), NumberStyles.HexNumber, null, out var id)
            ? id
            : null;

    public IAsyncEnumerable<LatestChange<ReadOnlyMemory<byte>>> WatchAsync(
        CancellationToken stop) => topic.Values.WatchAsync("", stop);

    /// <exception cref="MqttRefusalException">The record cannot be read.</exception>
    public async Task<SessionRecord?> FindAsync(ClientKey client, CancellationToken stop) =>
        await topic.Values.GetAsync(KeyOf(client), stop).ConfigureAwait(false) is not { } stored
            ? null
            : SessionRecordFormat.TryDecode(stored.Value) ?? throw new MqttRefusalException(
                Reason.ServerBusy,
                "Its session record is malformed or comes from a newer release. Upgrade this node, "
                + $"or delete the client's key in the topic '{topic.Values.Topic}'.");

    /// <summary>Saves the record on which a CONNACK, SUBACK or UNSUBACK depends.</summary>
    public Task SaveForAnswerAsync(SessionRecord record, CancellationToken stop) =>
        topic.WriteAsync([WriteOf(record)], answers: record.IsPersistent ? 1 : 0, stop);

    public Task SaveAsync(IEnumerable<SessionRecord> records, CancellationToken stop) =>
        topic.WriteAsync(records.Select(WriteOf), answers: 0, stop);

    public Task SaveHeartbeatAsync(CancellationToken stop) => topic.Values.PutAsync(
        $"{ListenerPrefix}{context.Id:x16}", default,
        new() { TimeToLive = TimeSpan.FromDays(1) }, stop);

    public static string KeyOf(ClientKey client) =>
        $"client/{Uri.EscapeDataString(client.Name)}/{client.Id}";

    private static LatestWrite WriteOf(SessionRecord record)
    {
        var message = OutgoingMessage.Of(SessionRecordFormat.Encode(record)) with
        {
            TimeToLive = record.IsOpen ? null : record.Expiry + Afterlife,
        };
        return LatestWrite.Put(KeyOf(record.Client), message) with { Version = record.Version };
    }
}
