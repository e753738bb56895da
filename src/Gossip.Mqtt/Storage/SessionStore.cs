using System.Globalization;
using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Context;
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

    public const string ListenerPrefix = "listener/";

    private const int PageSize = 256;

    private const string RecordPrefix = "client/";

    private const string SalvagePrefix = "salvaged/";

    private const string AmendmentPrefix = "amended/";

    /// <summary>No version of a record, so a salvaged one is not read as a session.</summary>
    private const byte SalvageMark = 0;

    /// <summary>Release 0.6.0 takes a listener with an empty heartbeat for an older one.</summary>
    private static readonly ReadOnlyMemory<byte> Heartbeat = "2"u8.ToArray();

    /// <summary>
    /// How long a record outlasts its session. The next connection reads its version, so that it
    /// wins even if the clocks of two nodes differ by this much.
    /// </summary>
    private static readonly TimeSpan Afterlife = TimeSpan.FromMinutes(10);

    /// <summary>Returns a time that has passed although the node's clock may not show it yet.
    /// </summary>
    public Func<DateTimeOffset?> FindPassedTime { get; init; } = () => null;

    /// <summary>Returns the listener whose heartbeat has this key, or null.</summary>
    public static long? ListenerOf(string key) =>
        key.StartsWith(ListenerPrefix, StringComparison.Ordinal) && long.TryParse(
            key.AsSpan(ListenerPrefix.Length), NumberStyles.HexNumber, null, out var id)
            ? id
            : null;

    /// <summary>Returns the salvaged record under a key, or null if it has none.</summary>
    public static SessionRecord? SalvagedIn(LatestValue<ReadOnlyMemory<byte>>? value) =>
        value is { Value.Span: [SalvageMark, ..] }
        && value.Key.StartsWith(SalvagePrefix, StringComparison.Ordinal)
            ? SessionRecordFormat.TryDecode(value.Value[1..])
            : null;

    public static bool IsRecordKey(string key) =>
        key.StartsWith(RecordPrefix, StringComparison.Ordinal);

    /// <summary>Returns the key of the record that a key amends, or null.</summary>
    public static string? KeyAmendedBy(string key) =>
        key.StartsWith(AmendmentPrefix, StringComparison.Ordinal)
            ? key[AmendmentPrefix.Length..]
            : null;

    public IAsyncEnumerable<LatestChange<ReadOnlyMemory<byte>>> WatchAsync(
        CancellationToken stop) => topic.Values.WatchAsync("", stop);

    /// <summary>Returns a client's record, with its amendment applied.</summary>
    /// <exception cref="MqttRefusalException">The record cannot be read.</exception>
    public async Task<SessionRecord?> FindAsync(ClientKey client, CancellationToken stop)
    {
        // The amendment is read first, so that the record cannot be older than its base.
        var amended = await topic.Values.GetAsync(AmendmentKeyOf(client), stop)
            .ConfigureAwait(false);
        if (await topic.Values.GetAsync(KeyOf(client), stop).ConfigureAwait(false)
            is not { } stored)
        {
            return null;
        }

        var record = SessionRecordFormat.TryDecode(stored.Value) ?? throw new MqttRefusalException(
            Reason.ServerBusy,
            "Its session record is malformed or comes from a newer release. Upgrade this node, "
            + $"or delete the client's key in the topic '{topic.Values.Topic}'.");
        var amendment = amended is null ? null : SessionAmendment.TryDecode(amended.Value);
        return amendment?.ApplyTo(record) ?? record;
    }

    /// <summary>Returns the persistent sessions that have a fork, by their keys.</summary>
    public async Task<Dictionary<string, SessionRecord>> ListForkedAsync(CancellationToken stop)
    {
        Dictionary<string, SessionRecord> forked = [];
        string? after = null;
        while (await topic.Values.ListAsync(RecordPrefix, after, PageSize, stop)
            .ConfigureAwait(false) is [.., var last] page)
        {
            foreach (var stored in page)
            {
                if (SessionRecordFormat.TryDecode(stored.Value) is { Fork: not null } record)
                {
                    forked[stored.Key] = record;
                }
            }

            after = last.Key;
        }

        return forked;
    }

    /// <summary>Returns every write with a key in the order of arrival, also one that loses.
    /// </summary>
    public async IAsyncEnumerable<(string Key, byte[] Value)> ReadWritesAsync(
        SubscribeOptions range, [EnumeratorCancellation] CancellationToken stop)
    {
        await topic.ThrowIfLeftAsync(stop).ConfigureAwait(false);
        await foreach (var write in context.Node
            .SubscribeAsync<byte[]>(topic.Values.Topic, range, stop).ConfigureAwait(false))
        {
            if (write.Headers.TryGetValue(LatestHeaders.Key, out var key))
            {
                yield return (key, write.Value);
            }
        }
    }

    /// <summary>Returns what a record from an unreachable node has to add to a session.</summary>
    public async Task<SessionRecord?> FindSalvagedAsync(ClientKey client, CancellationToken stop) =>
        SalvagedIn(await topic.Values.GetAsync(SalvageKeyOf(client), stop).ConfigureAwait(false));

    /// <summary>Returns the version of a client's salvaged record or of its deletion.</summary>
    public ValueTask<long?> FindSalvagedVersionAsync(ClientKey client, CancellationToken stop) =>
        topic.Values.GetVersionAsync(SalvageKeyOf(client), stop);

    /// <summary>Returns the node that wrote a client's record, and its listener's heartbeat.
    /// </summary>
    public async Task<(string? Node, long Heartbeat)> FindLastSignAsync(
        SessionRecord record, CancellationToken stop)
    {
        var stored = await topic.Values.GetAsync(KeyOf(record.Client), stop).ConfigureAwait(false);
        var heartbeat = await topic.Values.GetVersionAsync(HeartbeatKeyOf(record.Listener), stop)
            .ConfigureAwait(false);
        return (stored?.Author, heartbeat ?? 0);
    }

    /// <summary>Returns the version of a listener's heartbeat, or 0 if none is stored.</summary>
    public async Task<long> FindHeartbeatAsync(long listener, CancellationToken stop) =>
        (await topic.Values.GetAsync(HeartbeatKeyOf(listener), stop).ConfigureAwait(false))
        ?.Version ?? 0;

    /// <summary>
    /// Returns the time to store for a connection that ends now. All nodes count the session's
    /// expiry from it, so it must not be too early.
    /// </summary>
    public DateTimeOffset DateEndOf(SessionRecord record)
    {
        var latest = Clocks.Latest(context.Node, context.Time);

        // Without its peers, only the stored times can show that the node's clock is behind.
        var mayBeBehind =
            NodePeers.AreExpected(context.Node) && !topic.HasPeer && !UnsetClocks.Show(latest);
        return mayBeBehind
            ? new[] { latest, record.ConnectedAt, FindPassedTime() ?? latest }.Max()
            : latest;
    }

    /// <summary>Saves the record on which a SUBACK or UNSUBACK depends.</summary>
    public Task SaveForAnswerAsync(SessionRecord record, CancellationToken stop) =>
        SaveForAnswerAsync(record, salvaged: null, stop);

    /// <summary>Saves the amendment on which a SUBACK or UNSUBACK depends.</summary>
    public Task SaveForAnswerAsync(SessionAmendment amendment, CancellationToken stop)
    {
        var message = OutgoingMessage.Of(amendment.Encode(context.PayloadLimit));
        var write = LatestWrite.Put(AmendmentKeyOf(amendment.Record.Client), message);
        return topic.WriteAsync(
            [write with { Version = amendment.Record.Version }], answers: 1, stop);
    }

    /// <summary>Deletes the amendments whose record has been replaced or has expired.</summary>
    /// <param name="amendments">The stored amendments.</param>
    /// <param name="hasCaughtUp">Returns false if a missing record may be on its way.</param>
    /// <param name="stop">Ends the wait.</param>
    public async Task DeleteReplacedAsync(
        IEnumerable<SessionAmendment> amendments, Func<bool> hasCaughtUp, CancellationToken stop)
    {
        var status = await topic.Values.GetStatusAsync(stop).ConfigureAwait(false);
        List<LatestWrite> deletions = [];
        foreach (var record in amendments.Select(amendment => amendment.Record))
        {
            var whole = await topic.Values.GetVersionAsync(KeyOf(record.Client), stop)
                .ConfigureAwait(false);
            if (whole is null ? !status.IsIncomplete && hasCaughtUp() : whole >= record.Version)
            {
                var deletion = LatestWrite.Delete(AmendmentKeyOf(record.Client));
                deletions.Add(deletion with { Version = record.Version + 1 });
            }
        }

        if (deletions.Count > 0)
        {
            await topic.WriteAsync(deletions, answers: 0, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Saves the record on which a CONNACK depends, and can delete the salvaged one.
    /// </summary>
    public Task SaveForAnswerAsync(
        SessionRecord record, SessionRecord? salvaged, CancellationToken stop) =>
        topic.WriteAsync(
            salvaged is null ? [WriteOf(record)] : [WriteOf(record), DeletionOf(salvaged)],
            answers: record.IsPersistent ? 1 : 0, stop);

    /// <summary>Leaves out a record that is too large, which no session could take over.</summary>
    public Task SaveSalvagedAsync(IEnumerable<SessionRecord> records, CancellationToken stop) =>
        SaveFittingAsync(records, EncodeSalvaged, SalvageWriteOf, stop);

    /// <summary>Returns the size of a whole record, and whether it can be saved as it is.</summary>
    public (int Bytes, bool Fits) Measure(SessionRecord record)
    {
        var bytes = SessionRecordFormat.Encode(record).Length;
        return (bytes, bytes <= context.PayloadLimit);
    }

    /// <summary>Returns the records that are too large, after it has saved all others.</summary>
    public Task<List<SessionRecord>> SaveFittingAsync(
        IEnumerable<SessionRecord> records, CancellationToken stop) =>
        SaveFittingAsync(records, Encode, WriteOf, stop);

    public Task SaveAsync(IEnumerable<SessionRecord> records, CancellationToken stop) =>
        topic.WriteAsync(records.Select(record => WriteOf(record)), answers: 0, stop);

    /// <summary>
    /// Replaces a session with one that has ended, and deletes its queue and its salvaged record.
    /// </summary>
    /// <remarks>
    /// A deletion of the record's key would not do. Connections read the version from the record,
    /// and only a record makes a node close a connection that it supersedes.
    /// </remarks>
    /// <param name="stored">The client's newest record.</param>
    /// <param name="isEverywhere">
    /// If false, an unreachable node can bring the session back. The client may be connected there,
    /// so its own expiry is no limit.
    /// </param>
    /// <param name="stop">Ends the wait.</param>
    public async Task<SessionRecord> DeleteSessionAsync(
        SessionRecord stored, bool isEverywhere, CancellationToken stop)
    {
        var (client, now) = (stored.Client, context.Now);
        var ended = new SessionRecord(client, context.Id, SessionRecord.NextConnection(stored, now))
        {
            SeenAt = now,
            DisconnectedAt = now,
            IsDeletion = true,
        };
        var longest = Math.Max(stored.Expiry.Ticks, context.Options.MaxSessionExpiry.Ticks);
        var lifetime = isEverywhere ? Afterlife : TimeSpan.FromTicks(longest) + Afterlife;
        List<LatestWrite> writes = [WriteOf(ended, Encode(ended), lifetime)];

        // A full topic has no room for the deletion of a key that it lacks.
        var queueKey = QueueStore.KeyOf(client);
        if (await topic.Values.GetAsync(queueKey, stop).ConfigureAwait(false) is not null)
        {
            writes.Add(LatestWrite.Delete(queueKey));
        }

        // After a fork, a node may be about to store a salvaged record.
        var salvaged = await FindSalvagedAsync(client, stop).ConfigureAwait(false);
        if (salvaged is not null || stored.Fork is not null)
        {
            writes.Add(DeletionOf(ended));
        }

        await topic.WriteAsync(writes, answers: 0, stop).ConfigureAwait(false);
        return ended;
    }

    public Task SaveHeartbeatAsync(CancellationToken stop) => topic.Values.PutAsync(
        HeartbeatKeyOf(context.Id), Heartbeat,
        PacedPublishes.Options with { TimeToLive = TimeSpan.FromDays(1) }, stop);

    public static string KeyOf(ClientKey client) =>
        $"{RecordPrefix}{Uri.EscapeDataString(client.Name)}/{client.Id}";

    private static string AmendmentKeyOf(ClientKey client) => AmendmentPrefix + KeyOf(client);

    private static string SalvageKeyOf(ClientKey client) => SalvagePrefix + KeyOf(client);

    private static string HeartbeatKeyOf(long listener) => $"{ListenerPrefix}{listener:x16}";

    private static LatestWrite DeletionOf(SessionRecord salvaged) =>
        LatestWrite.Delete(SalvageKeyOf(salvaged.Client)) with { Version = salvaged.Version + 1 };

    /// <summary>Several nodes salvage the records of a client, and its newest must win.</summary>
    private LatestWrite SalvageWriteOf(SessionRecord record, byte[] bytes)
    {
        var message = OutgoingMessage.Of(bytes) with { TimeToLive = LifetimeOf(record) };
        var write = LatestWrite.Put(SalvageKeyOf(record.Client), message);
        return write with { Version = record.Version };
    }

    private LatestWrite WriteOf(SessionRecord record, byte[] bytes) =>
        WriteOf(record, bytes, record.IsOpen ? null : LifetimeOf(record) + Afterlife);

    /// <summary>
    /// Returns the time until a session expires. It is null if this node's clock was never set,
    /// because every other clock would take the record for expired.
    /// </summary>
    private TimeSpan? LifetimeOf(SessionRecord record)
    {
        var latest = Clocks.Latest(context.Node, context.Time);
        if (record.IsPersistent && UnsetClocks.Show(latest))
        {
            return null;
        }

        var untilEnd = record.DisconnectedAt > latest ? record.DisconnectedAt - latest : null;
        return record.Expiry + (untilEnd ?? TimeSpan.Zero);
    }

    private static LatestWrite WriteOf(SessionRecord record, byte[] bytes, TimeSpan? lifetime)
    {
        var message = OutgoingMessage.Of(bytes) with { TimeToLive = lifetime };
        return LatestWrite.Put(KeyOf(record.Client), message) with { Version = record.Version };
    }

    private LatestWrite WriteOf(SessionRecord record) => WriteOf(record, Encode(record));

    private byte[] Encode(SessionRecord record) =>
        RecordRoom.EncodeReduced(record, context.PayloadLimit);

    private byte[] EncodeSalvaged(SessionRecord record) =>
        [SalvageMark, .. RecordRoom.EncodeReduced(record, context.PayloadLimit - 1)];

    /// <summary>The node would refuse all records of a write if one were too large.</summary>
    private async Task<List<SessionRecord>> SaveFittingAsync(
        IEnumerable<SessionRecord> records, Func<SessionRecord, byte[]> encode,
        Func<SessionRecord, byte[], LatestWrite> writeOf, CancellationToken stop)
    {
        var byFit = records.Select(record => (Record: record, Bytes: encode(record)))
            .ToLookup(encoded => encoded.Bytes.Length <= context.PayloadLimit);
        if (byFit.Contains(true))
        {
            var writes = byFit[true].Select(encoded => writeOf(encoded.Record, encoded.Bytes));
            await topic.WriteAsync(writes, answers: 0, stop).ConfigureAwait(false);
        }

        return [.. byFit[false].Select(encoded => encoded.Record)];
    }
}
