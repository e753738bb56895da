using System.Collections.Immutable;
using System.Text;
using System.Text.Unicode;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Storage;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Maps the library's values to the API's shapes, with the same order and the same keys on every
/// node, so that two nodes' answers can be compared with diff.
/// </summary>
internal static class ResponseMapper
{
    public static PayloadShape Shape(Payload payload)
    {
        var isText = Utf8.IsValid(payload.Data.Span);
        return new(
            isText ? Encoding.UTF8.GetString(payload.Data.Span) : null,
            isText ? null : Convert.ToBase64String(payload.Data.Span),
            payload.Headers.IsEmpty ? null : Headers(payload.Headers));
    }

    public static ReceiptsShape Shape(ImmutableArray<Receipt> receipts, Acks acks) =>
        new([.. receipts.Select(receipt => Shape(receipt, acks))]);

    public static AcksMissingShape Shape(AcknowledgementException missing, Acks acks) => new(
        missing.Code, missing.Message, Shape(missing.Receipts, acks).Receipts);

    internal static ReceiptShape Shape(Receipt receipt, Acks acks) => new(
        $"{receipt.Entry}:{receipt.Index}", $"{receipt.Entry}", Name(receipt.Dot.Log),
        receipt.Dot.Seq, receipt.Index, receipt.Position,
        acks == Acks.Local ? null : [.. receipt.Holders.Select(holder => $"{holder}")],
        receipt.Schedule?.MessageId, receipt.Schedule?.DueAt.ToUnixTimeMilliseconds());

    public static EntryShape Shape(DeliveredEntry delivered) =>
        Shape(delivered, delivered.Entry.PayloadsInPlace, includes: null);

    /// <param name="delivered">The entry.</param>
    /// <param name="payloads">Its payloads in their places.</param>
    /// <param name="includes">Selects payloads by index; null for all that are not erased.</param>
    public static EntryShape Shape(
        DeliveredEntry delivered, ImmutableArray<Payload> payloads, Func<int, bool>? includes) =>
        Shape(delivered.Entry, delivered.Position, payloads, includes) with
        {
            Late = delivered.IsLate || HasCopy(delivered.Entry, payloads) ? true : null,
            Missed = delivered.Missed,
        };

    private static bool HasCopy(Entry entry, ImmutableArray<Payload> payloads) =>
        payloads.Any(payload => WithdrawnCopy.IsCopy(payload, entry.SignedHeader.Topic));

    public static EntryShape Shape(Entry entry, long? position) =>
        Shape(entry, position, entry.PayloadsInPlace, includes: null);

    private static EntryShape Shape(
        Entry entry, long? position, ImmutableArray<Payload> payloads, Func<int, bool>? includes)
    {
        var showsIndex = includes is not null || entry.IsPartlyErased;
        includes ??= index => !payloads[index].IsErased;
        int[] shown = [.. Enumerable.Range(0, payloads.Length).Where(includes)];
        string?[] shared =
            [.. payloads.Select(p => IdempotencyKeys.SharedBy(entry.SignedHeader.Topic, p))];
        return new(
            position, $"{entry.Id}", $"{entry.Header.Log.Author}", Name(entry.Header.Log),
            entry.Header.Seq, entry.Header.Time,
            [.. shown.Select(i => Shape(payloads[i]) with { Index = showsIndex ? i : null })],
            entry.IsErased ? true : null)
        {
            IdempotencyKeys = shared.All(key => key is null)
                ? null
                : [.. shown.Select(index => shared[index] ?? MessageOrigin.IdOf(entry.Id, index))],
        };
    }

    /// <summary>
    /// Maps an entry to one item per payload. An entry without payloads, which ends its log,
    /// becomes one item without data.
    /// </summary>
    public static IEnumerable<StreamShape> Stream(EntryShape entry) => entry.Payloads
        .DefaultIfEmpty(new(null, null, null))
        .Select((payload, index) => new StreamShape(
            entry.Position!.Value, index, entry.Payloads.Length, entry.Id, entry.Author,
            entry.Log, entry.Seq, entry.Time, payload.Data, payload.Base64, payload.Headers,
            entry.Late, index == 0 ? entry.Missed : null)
        {
            IdempotencyKey = entry.IdempotencyKeys?[index]
                ?? (entry.Payloads.Length == 0 ? null : $"{entry.Id}:{index}"),
        });

    public static TopicShape Shape(TopicStatus topic) => new(
        topic.Name.Value, $"{topic.Id}", $"{topic.Root}", topic.Statistics.Entries,
        topic.Statistics.Payloads, topic.Statistics.Bytes, topic.Statistics.Logs,
        topic.Statistics.Oldest, topic.Statistics.Newest, topic.Position,
        [.. topic.Rows.OrderBy(digest => digest.Log).Select(digest => Shape(digest, topic.Clock))],
        [.. topic.Lags.OrderBy(lag => lag.Did, StringComparer.Ordinal)],
        [.. topic.Blocked.OrderBy(b => (b.Entry.Log, b.Entry.Seq)).Select(b =>
            new BlockedShape(Name(b.Entry), Name(b.WaitsFor)))],
        [.. topic.Lost.Select(l => new LostShape(Name(l.Log), $"{l.Slots}"))],
        [.. topic.Closures.OrderBy(c => c.Proof.First.Header.Log).Select(Shape)],
        ApiJson.NameOf(topic.Scope),
        PolicyOf(topic))
    {
        Condition = ApiJson.NameOf(topic.Condition),
        ConditionReason = topic.ConditionReason,
        Limits = Shape(topic.Limits),
        InMemory = topic.Name.IsInMemory,
    };

    public static TopicLimitsShape Shape(TopicLimitStatus limits) => new(
        limits.Keep?.TotalSeconds ?? 0, limits.KeepReason, limits.BytesMax ?? 0,
        limits.BytesMaxReason,
        [.. limits.ShorterPeers.Select(peer => $"{peer}").Order(StringComparer.Ordinal)],
        [.. limits.PeersWithoutDisk.Select(peer => $"{peer}").Order(StringComparer.Ordinal)]);

    /// <summary>Maps a topic's policy to its shape; null for a public topic.</summary>
    public static PolicyShape? PolicyOf(TopicStatus topic) => topic.Policy is not { } policy
        ? null
        : new(
            topic.Name.Value,
            new TopicRef(topic.Id, topic.Name).ToString(),
            policy.Owner?.ToString(),
            policy.Terms is { } terms ? ApiJson.NameOf(terms.Kind) : null,
            policy.Terms?.MinTrust ?? 0,
            policy.Terms?.Keep.TotalSeconds ?? 0,
            policy.Terms?.KeepBytes ?? 0,
            policy.Terms is { Scope: var scope } ? ApiJson.NameOf(scope) : null,
            policy.MayWrite,
            policy.MayGovern,
            policy.Problem,
            [.. policy.Members.Select(m => new MemberShape(
                m.Did.ToString(), m.Right, m.EntriesMax, m.Address, m.IsUnconfirmed))]);

    public static ActorShape Shape(TopicActorStatus actor) => new(
        actor.Topic.Value, actor.Name, ApiJson.NameOf(actor.State), actor.Position, actor.Lag,
        actor.Failures, actor.ParkedAt, actor.LastError, [.. actor.Skipped])
    {
        Backlog = actor.Backlog,
        ParkedAtIndex = actor.ParkedAtIndex,
        MessagesToSkip = actor.MessagesToSkip,
        SkippedMessages = [.. actor.SkippedMessages],
        Retries = actor.Retries,
        NextRetry = actor.NextRetry?.ToUnixTimeMilliseconds(),
    };

    public static ClosureShape Shape(LogClosure closure) => new(
        Name(closure.Proof.First.Header.Log), closure.Slot, Kind(closure.Proof),
        $"{closure.Proof.First.Id}", $"{closure.Proof.Second.Id}",
        closure.Proof.Statement?.Successor.ToString());

    public static RotationShape Shape(KeyRotation rotation) => new(
        $"{rotation.Old}", $"{rotation.New}", rotation.Peers,
        [.. rotation.Topics.Select(topic => new TopicRotationShape(
            topic.Topic.Value, [.. topic.Ends.Select(Name)]))]);

    public static ClosedShape Shape(ClosedLog closed)
    {
        var (log, proof) = (closed.Log, closed.Proof);
        return new(
            closed.Topic.Value, Name(log), $"{log.Author}", $"{log.Incarnation:x16}", closed.Slot,
            proof is null ? "revocation" : Kind(proof), proof?.First.Id.ToString(),
            proof?.Second.Id.ToString(), closed.Disputed, proof?.Statement?.Successor.ToString());
    }

    public static StatusShape Shape(
        NodeStatus status, GossipOptions options,
        IEnumerable<KeyValuePair<string, long>> refusals) => new(
        $"{status.Did}", status.Network, status.Address, status.Store, ApiNames.Runtime,
        status.UptimeMilliseconds, status.PeersConnected, [.. status.NotReady],
        [.. status.Partitions.OrderBy(apart => apart.Did, StringComparer.Ordinal)],
        [.. status.Twins.Select(twin => new TwinShape(
            twin.Address, twin.Log is { } log ? Name(log) : null, twin.FirstSeen, twin.LastSeen,
            twin.IsConnected))],
        options.Sizes.PayloadBytesMax,
        new(status.Counters.Concat(refusals).ToDictionary(), StringComparer.Ordinal),
        [.. status.RecentRefusals], status.ForgettingSuspended, status.Cluster, status.Region)
        {
            Name = status.Name,
            Problems = [.. status.Problems.Select(ProblemShape.Of)],
            Notices = [.. status.Notices.Select(ProblemShape.Of)],
            PeerWarnings = [.. status.PeerWarnings],
            Unsent = UnsentShape.Of(status.Unsent),
            AccessWarnings = [.. status.AccessWarnings],
            AbsentActors = [.. status.AbsentActors],
            StartStages =
            [
                .. status.StartStages.Select(each =>
                    new StartStageShape(each.Stage, (long)each.Duration.TotalMilliseconds)),
            ],
        };

    public static SyncShape Shape(SyncResult result) => new(
        result.Did, result.IsEqual, result.Sent, result.Received, result.Seconds, result.Outcome,
        [.. result.Topics]);

    public static string Kind(ClosureProof proof) =>
        proof.Statement is not null ? "rotation" : proof.IsEnd ? "end" : "fork";

    /// <summary>Full name of a log: author, incarnation, and invitation if there is one.</summary>
    public static string Name(LogId log) => log.Name;

    private static string Name(Dot dot) => dot.Name;

    private static RowShape Shape(LogDigest digest, VectorClock delivered) => new(
        Name(digest.Log), $"{digest.Log.Author}", digest.Holdings.Floor, digest.Holdings.Head,
        digest.Holdings.Islands.IsEmpty ? "" : $"{digest.Holdings.Islands}",
        delivered.Get(digest.Log), digest.ClosedAt, $"{digest.Digest:x32}");

    /// <summary>JSON objects keep one value per name; the first is the author's own.</summary>
    private static SortedDictionary<string, string> Headers(
        ImmutableArray<KeyValuePair<string, string>> headers) =>
        new(headers.DistinctBy(h => h.Key).ToDictionary(), StringComparer.Ordinal);
}
