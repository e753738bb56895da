using System.Text.Json.Serialization;
using Gossip.Actors.Features.Delayed.Recurring;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A delayed message that waits. MessageId is its delay key, if it has one. DueAt is in Unix
/// milliseconds. InOutbox is true if it is a row in an outbox of the node's application.
/// </summary>
internal sealed record DelayedMessageShape(
    string MessageId, long DueAt, string Author, string? Subject, int Bytes,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Type = null,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? PartitionKey = null,
    bool InOutbox = false);

/// <summary>
/// A page of delayed messages. Next is the id after which to continue, or null. Total counts the
/// messages of all pages.
/// </summary>
internal sealed record DelayedPageShape(DelayedMessageShape[] Messages, string? Next, int Total = 0)
{
    /// <summary>All recurring messages of the topic. Only the first page has them.</summary>
    public RecurringShape[]? Recurring { get; init; }
}

/// <summary>
/// A recurring message. Id cancels its record. LastAt and NextAt are in Unix milliseconds.
/// </summary>
internal sealed record RecurringShape(
    string Id, string Topic, string Name, string Cron, string TimeZone, long? LastAt, long NextAt,
    bool Overdue, bool DeclaredHere)
{
    public static RecurringShape Of(RecurrenceStatus status)
    {
        var (topic, record, isDeclaredHere, isOverdue) = status;
        return new(
            record.Key, topic.Value, record.Name, record.Expression, record.Zone, record.Last,
            record.Next, isOverdue, isDeclaredHere);
    }
}

/// <summary>Canceled is false if no message with this id was waiting at this node.</summary>
internal sealed record CancellationShape(string MessageId, bool Canceled);
