using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Delayed;

/// <summary>The delayed messages of one topic, without the recurring ones.</summary>
/// <param name="topic">The topic.</param>
/// <param name="schedules">Null if the topic has never had any.</param>
/// <param name="rows">The rows of the outboxes, by their names.</param>
internal sealed class WaitingMessages(
    TopicName topic, LatestTopic? schedules, ILookup<string, OutboxTimer> rows)
{
    private IEnumerable<WaitingMessage> InOutboxes =>
        rows.SelectMany(all => all).Select(WaitingMessage.Of).OfType<WaitingMessage>();

    public long Count() => InOutboxes.Count() + (schedules?.ReadStatus().Keys ?? 0)
        - CountRecurring() - rows.Count(named => schedules?.View.FindValue(named.Key) is not null);

    /// <summary>Returns a page in the order of the names.</summary>
    public List<WaitingMessage> List(string? after, int limit) =>
    [
        .. Describe(schedules?.View.List("", after, limit + CountRecurring() + rows.Count) ?? [])
            .Concat(InOutboxes.Where(row => string.CompareOrdinal(row.Name, after) > 0))
            .OrderBy(message => message.Name, StringComparer.Ordinal).Take(limit),
    ];

    /// <summary>Finds those that have a text as their partition key, delay key or message id.
    /// </summary>
    public IEnumerable<WaitingMessage> Find(string text) => Describe(
            from write in schedules?.View.ListWinners() ?? []
            where write.Key == text || write.Content.HeaderOf(Schedule.KeyHeader) == text
                || Schedule.MessageIdIn(write.Key, write.Content) == text
            where !write.IsDeletion
            select write)
        .Concat(InOutboxes.Where(row => row.PartitionKey == text || row.IsNamed(text)));

    private int CountRecurring() => schedules?.View
        .List(RecurrenceRecord.KeyPrefix, null, int.MaxValue)
        .Count(write => RecurrenceRecord.IsRecord(write.Content)) ?? 0;

    /// <summary>A schedule with the name of a row is older than that, and is about to be deleted.
    /// </summary>
    private IEnumerable<WaitingMessage> Describe(IEnumerable<KeyedWrite> writes) => writes
        .Where(write => !RecurrenceRecord.IsRecord(write.Content) && !rows.Contains(write.Key))
        .Select(write => WaitingMessage.Of(topic, write));
}
