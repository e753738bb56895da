using System.Text.Json.Serialization;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// The story of a key. MatchedBy is key, message-id, entry or none. Messages has the oldest first.
/// Omitted and OmittedTimers count what is beyond the limit. Warning says what was not searched.
/// </summary>
internal sealed record StoryShape(
    string Query, string MatchedBy, FoundMessageShape[] Messages, long Omitted, TimerShape[] Timers,
    int OmittedTimers,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Key = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Warning = null);

/// <summary>
/// A part of a search for a text. Scanned and Total count entries. Next is the cursor of the
/// following part, and is missing at the end.
/// </summary>
internal sealed record SearchShape(
    FoundMessageShape[] Messages, long Scanned, long Total,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Next = null);

/// <summary>
/// A message that was found. Time is in Unix milliseconds. Data is missing if it is not text, and
/// is only the beginning if IsCut is true. Position is 0 if the node does not deliver the message,
/// and Note then says why.
/// </summary>
internal sealed record FoundMessageShape(
    string Topic, string Id, long Position, long Time, string Author, int Bytes, bool IsCut,
    GroupOutcomeShape[] Groups,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Type = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? PartitionKey = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? MessageId = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Subject = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Note = null);

/// <summary>
/// What a consumer group has done with a message. State is handled, waiting, behind, retrying,
/// dead-letter, discarded or lost. Handled includes messages that the group has passed over.
/// Behind is the id of the failing message for which it waits. Paused is true if the message is
/// unfinished and the whole group is paused. GivenUp is true if a retrying message only waits for
/// its dead letter.
/// </summary>
internal sealed record GroupOutcomeShape(
    string Name, string State,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Behind = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] int? Attempts = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? LastError = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? NextAttempt = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Note = null,
    [property: JsonIgnore(Condition = WhenWritingDefault)] bool Paused = false,
    [property: JsonIgnore(Condition = WhenWritingDefault)] bool GivenUp = false);

/// <summary>A delayed message of a key. MessageId is its delay key, if it has one.</summary>
internal sealed record TimerShape(
    string Topic, string MessageId, long DueAt, bool InOutbox,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Type = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? PartitionKey = null);
