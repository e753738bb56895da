using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Answer to a failed request: a stable code, and a sentence for people.</summary>
internal sealed record ErrorShape(string Error, string Message);

internal sealed record JoinShape(string Topic, bool Joined, int PayloadBytesMax);

/// <summary>A payload: data when its bytes are valid UTF-8, otherwise base64.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PayloadShape(
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    [property: JsonIgnore(Condition = WhenWritingNull)] SortedDictionary<string, string>? Headers)
{
    /// <summary>The place in the entry, if others may be filtered out or erased.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public int? Index { get; init; }
}

/// <summary>The reply to a request. Its author is the DID of the responder's node.</summary>
internal sealed record ReplyShape(
    string Author,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    [property: JsonIgnore(Condition = WhenWritingNull)] SortedDictionary<string, string>? Headers);

/// <summary>
/// Receipt for one payload; its id is <c>entry:index</c>. Holders are the peers known to hold the
/// entry, for a publish that waited for peers. A delayed message has a MessageId, a DueAt in Unix
/// milliseconds and the position 0, and its entry is that of its schedule.
/// </summary>
internal sealed record ReceiptShape(
    string Id, string Entry, string Log, long Seq, int Index, long Position,
    [property: JsonIgnore(Condition = WhenWritingNull)] string[]? Holders = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? MessageId = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? DueAt = null);

internal sealed record ReceiptsShape(ReceiptShape[] Receipts);

/// <summary>Body of a 504: published, but fewer peers than requested hold the entry.</summary>
internal sealed record AcksMissingShape(string Error, string Message, ReceiptShape[] Receipts);

/// <summary>
/// An entry. Erased: its payloads were deleted. Late: later entries of its log had been delivered
/// before it, or it has copies of withdrawn messages. Missed: entries that retention removed before
/// this reader reached them.
/// </summary>
internal sealed record EntryShape(
    long? Position, string Id, string Author, string Log, long Seq, long Time,
    PayloadShape[] Payloads,
    [property: JsonIgnore(Condition = WhenWritingNull)] bool? Erased = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] bool? Late = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] MissedEntries? Missed = null)
{
    /// <summary>
    /// The key of each payload, if one of them has a message id. They are not in the payloads,
    /// because the command of 0.6.0 refuses unknown members there.
    /// </summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string[]? IdempotencyKeys { get; init; }
}

internal sealed record ErasedShape(string Entry, bool Erased);

/// <summary>
/// A page of entries. Next is the position after which the next page starts, and Cursor, if it was
/// asked for, says the same for every node.
/// </summary>
internal sealed record PageShape(
    EntryShape[] Entries, long Next,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Cursor = null);

/// <summary>
/// One payload of a stream, with its index in the entry and their number (0: a log's end, which has
/// none); position.index is where a broken stream resumes.
/// </summary>
internal sealed record StreamShape(
    long Position, int Index, int Of, string Entry, string Author, string Log, long Seq, long Time,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    [property: JsonIgnore(Condition = WhenWritingNull)] SortedDictionary<string, string>? Headers,
    [property: JsonIgnore(Condition = WhenWritingNull)] bool? Late = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] MissedEntries? Missed = null)
{
    /// <summary>See <see cref="Message{T}.IdempotencyKey"/>.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? IdempotencyKey { get; init; }

    /// <summary>The id of the event. Only <c>gossip tail</c> adds it to the data.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Cursor { get; init; }

    /// <summary>Only <c>gossip tail</c> adds it, when it reads a pattern.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Topic { get; init; }

    /// <summary>Only <c>gossip group dead-letters</c> adds it, from the headers.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Type { get; init; }

    /// <summary>Only <c>gossip group dead-letters</c> adds it, from the headers.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? PartitionKey { get; init; }
}

/// <summary>Names topics that may have messages which a client has not read.</summary>
internal sealed record TopicChangeShape(string[] Topics);

internal sealed record RowShape(
    string Log, string Author, long Floor, long Head, string Islands, long Delivered,
    long? ClosedAt, string Digest);

internal sealed record BlockedShape(string Entry, string WaitsFor);

/// <summary>Slots that no peer could serve; they are still accepted if they arrive.</summary>
internal sealed record LostShape(string Log, string Slots);

/// <summary>
/// Why a log is closed. Kind is fork: two headers for one slot; end: its author ended it; or
/// rotation: an end that names the successor key.
/// </summary>
internal sealed record ClosureShape(
    string Log, long Slot, string Kind, string First, string Second,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Successor = null);

/// <summary>A key rotation: New applies after a restart; peers counts those connected.</summary>
internal sealed record RotationShape(
    string Old, string New, int Peers, TopicRotationShape[] Topics);

/// <summary>The slots that end the old key's logs in a topic.</summary>
internal sealed record TopicRotationShape(string Topic, string[] Ends);

/// <summary>
/// A closed log of any topic: from which slot, why, the ids of the two headers that prove it, and
/// how many entries held here are disputed by that. Kind can also be revocation: the topic's policy
/// ended the log, and no header of the log proves it.
/// </summary>
internal sealed record ClosedShape(
    string Topic, string Log, string Author, string Incarnation, long Slot, string Kind,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? First,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Second,
    long Disputed,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Successor = null);

internal sealed record ClosuresShape(ClosedShape[] Closures);

internal sealed record EndShape(string Topic, bool Ended);

internal sealed record SkippedShape(string Topic, string Slot, bool Skipped);

internal sealed record TopicShape(
    string Name, string Id, string Root, long Entries, long Payloads, long Bytes, int Logs,
    long Oldest, long Newest, long Position, RowShape[] Rows, LagView[] Lags,
    BlockedShape[] Blocked, LostShape[] Lost, ClosureShape[] Closures, string Scope,
    [property: JsonIgnore(Condition = WhenWritingNull)] PolicyShape? Policy = null)
{
    public string? Condition { get; init; }

    public string? ConditionReason { get; init; }

    public required TopicLimitsShape Limits { get; init; }

    public bool InMemory { get; init; }

    /// <summary>In the list of topics, marks those that people see only on request.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public bool Hidden { get; init; }
}

/// <summary>What the node keeps of a topic, and why. A limit of 0 means none.</summary>
internal sealed record TopicLimitsShape(
    double KeepSeconds, string KeepReason, long BytesMax, string BytesMaxReason,
    string[] ShorterPeers, string[] PeersWithoutDisk);

internal sealed record LanesShape(LaneView[] Lanes);

internal sealed record TopicsShape(TopicShape[] Topics);

/// <summary>Peers, and this node's cluster status (none: no member; off: no cluster).</summary>
internal sealed record PeersShape(PeerShape[] Peers, string Cluster);

/// <summary>
/// Another process with this node's key: the address it connected from, or the log in which its
/// entries were found.
/// </summary>
internal sealed record TwinShape(
    string Address,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Log,
    long FirstSeen, long LastSeen, bool Connected);

internal sealed record StartStageShape(string Stage, long Milliseconds);

internal sealed record StatusShape(
    string Did, string Network, string? Address, string Store, string? Runtime,
    long UptimeMilliseconds,
    int PeersConnected, string[] NotReady, PartitionView[] Partitions, TwinShape[] Twins,
    int PayloadBytesMax,
    SortedDictionary<string, long> Counters, string[] RecentRefusals,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? ForgettingSuspended,
    string Cluster, string? Region)
{
    public string? Name { get; init; }

    public required ProblemShape[] Problems { get; init; }

    /// <summary>What an operator should know, although it does not degrade the node.</summary>
    public ProblemShape[]? Notices { get; init; }

    /// <summary>Only a site has it.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public UnsentShape? Unsent { get; init; }

    public required string[] PeerWarnings { get; init; }

    public required string[] AccessWarnings { get; init; }

    public ActorShape[]? Actors { get; init; }

    public required string[] AbsentActors { get; init; }

    public required StartStageShape[] StartStages { get; init; }

    /// <summary>Null if the store has not answered.</summary>
    public SubscriptionShape[]? Subscriptions { get; init; }
}

/// <summary>The messages of a site that its hub lacks, and the age of the oldest.</summary>
internal sealed record UnsentShape(long Messages, long AgeSeconds)
{
    public static UnsentShape? Of(Backlog? unsent) =>
        unsent is null ? null : new(unsent.Messages, unsent.Seconds);
}

/// <summary>WasInDoubt is false if the node already trusted its clock.</summary>
internal sealed record ClockConfirmedShape(bool WasInDoubt);

internal sealed record ActorTreeShape(ActorStatus[] Actors);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SyncRequestShape(
    string? Peer,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Method);

internal sealed record SyncShape(
    string Did, bool Equal, long Sent, long Received, double Seconds, string Outcome,
    TopicComparison[] Topics);

internal sealed record SyncsShape(SyncShape[] Results);

internal sealed record HealthShape(string Status, string[] Reasons);

internal sealed record VersionShape(string Version, int Protocol, string? Runtime);
