using System.Text.Json.Serialization;
using Gossip.Actors;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>A consumer group; see <see cref="ConsumerGroupStatus"/>.</summary>
internal sealed record GroupShape(
    string Topic, string Name, GroupWorkerShape[] Workers, long Lag, long Duplicates,
    long LostEntries, long DeadLetters, string DeadLetterTopic, string[] Problems) : ConsumerShape
{
    /// <summary>The messages of unknown types that this node has skipped since its start.</summary>
    public long Skipped { get; init; }

    /// <summary>The messages that have failed and will be tried again.</summary>
    public int FailingMessages { get; init; }

    /// <summary>Whether the whole group is paused.</summary>
    public bool Paused { get; init; }

    /// <summary>Describes a pause, and messages that wait without a worker.</summary>
    public string[] Notices { get; init; } = [];

    /// <summary>True if the answer comes from a database, which does not store workers.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public bool? WorkersUnknown { get; init; }

    /// <summary>
    /// Only in the answer to a pause or a resume: whether a worker has not followed yet, or another
    /// decision has replaced this one.
    /// </summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public bool? Pending { get; init; }

    public static GroupShape Of(ConsumerGroupStatus group) => new(
        group.Topic, group.Name, [.. group.Workers.Select(GroupWorkerShape.Of)],
        group.Lag, group.Duplicates, group.LostEntries, group.DeadLetters, group.DeadLetterTopic,
        [.. group.Problems])
    {
        Backlog = group.Backlog,
        Skipped = group.Skipped,
        FailingMessages = group.FailingMessages,
        Paused = group.IsPaused,
        Notices = [.. group.Notices],
        WorkersUnknown = group.AreWorkersUnknown ? true : null,
    };
}

internal sealed record GroupWorkerShape(
    string Name, string Node, string State, int Buckets,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? NodeName = null)
{
    public static GroupWorkerShape Of(GroupWorkerStatus worker) =>
        new(worker.Name, worker.Node, worker.State, worker.Buckets, worker.NodeName);
}

internal sealed record GroupsShape(GroupShape[] Groups);

/// <summary>Request for messages of a consumer group.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record FetchRequestShape(
    int Max = 1, double WaitSeconds = 20, double AckTimeoutSeconds = 30,
    [property: JsonIgnore(Condition = WhenWritingNull)] GroupStartShape? Start = null);

/// <summary>
/// Where a new group starts: after a position (start, now, a number, an event's id or a cursor),
/// at a time, or with the last messages.
/// </summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record GroupStartShape(
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Position = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Since = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] int? Last = null)
{
    /// <summary>No cursor is shorter, so a shorter word is a typing error.</summary>
    public const int CursorLengthMin = 20;
}

internal sealed record FetchedShape(FetchedMessageShape[] Messages);

/// <summary>A fetched message. Its token settles this delivery, on this node only.</summary>
internal sealed record FetchedMessageShape(
    long Token, int Attempt, string Id, string Author, long Time,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    [property: JsonIgnore(Condition = WhenWritingNull)] SortedDictionary<string, string>? Headers)
{
    public required string IdempotencyKey { get; init; }

    public required string Topic { get; init; }

    public static FetchedMessageShape Of(FetchedMessage fetched)
    {
        var message = fetched.Message;
        var (data, base64, headers) =
            ResponseMapper.Shape(new Actors.Protocol.Payload(message.Value, [.. message.Headers]));
        return new(
            fetched.Token, fetched.Attempt, message.Id, message.Author,
            message.Time.ToUnixTimeMilliseconds(), data, base64, headers)
        {
            IdempotencyKey = message.IdempotencyKey,
            Topic = message.Topic,
        };
    }
}

/// <summary>
/// Names fetched messages. Only a rejection has an error, and can be permanent, which makes the
/// messages dead letters at once.
/// </summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SettleRequestShape(
    long[]? Tokens, [property: JsonIgnore(Condition = WhenWritingNull)] string? Error = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] bool? Permanent = null);

/// <summary>The number of tokens that were still valid.</summary>
internal sealed record SettledShape(int Valid);

/// <summary>Whether the node's worker leaves the group now.</summary>
internal sealed record GroupLeaveShape(bool Leaving);

/// <summary>Request to reset a group, with the fields of a <see cref="GroupStartShape"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record GroupResetShape(
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Position = null,
    bool Create = false,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Since = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] int? Last = null);

/// <summary>The group that was deleted.</summary>
internal sealed record GroupDeletedShape(string Topic, string Name);

/// <summary>The messages that have been failing longest, and the number of all.</summary>
internal sealed record FailingMessagesShape(FailingMessageShape[] Messages, int Total);

/// <summary>A failing message. Its times are missing if its worker runs release 0.6.0.</summary>
internal sealed record FailingMessageShape(
    string Id, int Attempts, bool GivenUp,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Type,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? PartitionKey,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? FailingSince,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? NextAttempt,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? LastError = null)
{
    public static FailingMessageShape Of(FailingMessage message) => new(
        message.Id, message.Attempts, message.IsGivenUp, message.TypeName, message.PartitionKey,
        message.FailingSince?.ToUnixTimeMilliseconds(),
        message.NextAttempt?.ToUnixTimeMilliseconds(), message.LastError);
}

/// <summary>Whether a retry or a give-up is only stored so far, and waits for a worker.</summary>
internal sealed record DecisionShape(
    bool Pending, [property: JsonIgnore(Condition = WhenWritingNull)] bool? WorkersUnknown = null);

/// <summary>The result of sending dead letters back; see <see cref="DeadLetterRetry"/>.</summary>
internal sealed record SentBackShape(
    int SentBack, int Unavailable, bool HasMore, int Republished = 0)
{
    public static SentBackShape Of(DeadLetterRetry result) =>
        new(result.SentBack, result.Unavailable, result.HasMore, result.Republished);
}

/// <summary>The number of messages whose dead letters were discarded.</summary>
internal sealed record DiscardedShape(int Discarded);
