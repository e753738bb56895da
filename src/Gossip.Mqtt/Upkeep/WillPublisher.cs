using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Publishes the will of a session record, if it has one.</summary>
internal sealed class WillPublisher(
    ListenerContext context, ListenerTopic topic, SessionStore records, ListenerRoster roster,
    PeerWatch peers, RetainedQuota quota)
{
    /// <summary>The connections that have ended without a will, although their records have one.
    /// </summary>
    private readonly ConcurrentDictionary<ClientKey, long> _discarded = new();

    /// <summary>Withholds the will of a connection whose clean end could not be stored.</summary>
    public void Discard(SessionRecord record)
    {
        if (record.Will is not null)
        {
            _discarded[record.Client] = record.Connection;
        }
    }

    /// <summary>Call it when the end of a connection is stored.</summary>
    public void Forget(SessionRecord record) =>
        _discarded.TryRemove(KeyValuePair.Create(record.Client, record.Connection));

    public async Task PublishAsync(SessionRecord record, bool wasPaused, CancellationToken stop)
    {
        if (record.Will is not { } will
            || (_discarded.TryGetValue(record.Client, out var ended) && ended == record.Connection))
        {
            return;
        }

        // A version that lies in the future would beat the client's next message.
        if (record.DisconnectedAt > context.Now)
        {
            record = record with { DisconnectedAt = context.Now };
        }

        var version = will.IsRetained
            ? await FindVersionAsync(record, wasPaused, stop).ConfigureAwait(false)
            : (long?)null;
        try
        {
            await WriteAsync(will, record, version, stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.LatestFull)
        {
            // Otherwise, the session could not end until somebody deletes retained messages.
            context.Reports.ReportRefusal(
                record.Client, Reason.QuotaExceeded, $"Its will is not retained. {e.Message}");
            await WriteAsync(will with { IsRetained = false }, record, null, stop)
                .ConfigureAwait(false);
        }

        context.Reports.Wills.Add(1);
    }

    /// <summary>
    /// All nodes that presume a connection dead use one id, so subscribers get one will. A node
    /// that saw it end uses another, so that an earlier false will does not hide the true one.
    /// </summary>
    private static string MessageIdOf(SessionRecord record)
    {
        var client = SHA256.HashData(Encoding.UTF8.GetBytes(record.Client.ToString()));
        var kind = record.DisconnectedAt is null ? "presumed" : "ended";
        return $"will/{Convert.ToHexStringLower(client, 0, 16)}/{record.Connection}/{kind}";
    }

    private async Task<long> FindVersionAsync(
        SessionRecord record, bool wasPaused, CancellationToken stop)
    {
        // An absent peer may run a listener whose announcement has not arrived.
        var reachesAll = roster.ReachesAll && !peers.Check();
        var witness = new WillWitness { ReachesAll = reachesAll, WasPaused = wasPaused };
        if (record.DisconnectedAt is null)
        {
            var sign = await records.FindLastSignAsync(record, stop).ConfigureAwait(false);
            witness = witness with
            {
                Node = sign.Node,
                LastHeartbeat = sign.Heartbeat,
                HeartbeatInterval = context.Options.HeartbeatInterval,
            };
        }

        var name = record.Will!.Name;
        var current = await topic.Values.GetAsync(name, stop).ConfigureAwait(false);
        var version = WillRules.VersionOf(record, current, witness);
        if (current is null && record.DisconnectedAt is not null && !wasPaused)
        {
            // A deletion or an expired value has a version too.
            var gone = await topic.Values.GetVersionAsync(name, stop).ConfigureAwait(false);
            return Math.Max(version, (gone ?? 0) + 1);
        }

        return version;
    }

    private async Task WriteAsync(
        ClientMessage will, SessionRecord record, long? version, CancellationToken stop)
    {
        var write = will.From(record.Connection).With(MqttHeaders.Will, "true")
            .ToWrite(context.Options.PartitionBy, MessageIdOf(record)) with
        {
            Version = version,
        };
        if (will.IsRetained)
        {
            await quota.ThrowIfExceededAsync(will, write, stop).ConfigureAwait(false);
        }

        try
        {
            await topic.WriteAsync([write], answers: 0, stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.MessageIdConflict)
        {
            // An earlier attempt has published this will, but only one of the two could retain it.
        }
    }
}
