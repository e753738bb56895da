using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Delayed;

/// <summary>Publishes the occurrences of a recurring message, and warns if copies differ.</summary>
internal sealed partial class OccurrencePublisher(ScheduleParts parts, Recurrence declared)
{
    private string _comparedKey = "";
    private bool _hasWarned;

    /// <summary>Returns the record that says what was published and skipped.</summary>
    /// <exception cref="AcknowledgementException">No peer has the messages yet.</exception>
    public async Task<RecurrenceRecord> PublishDueAsync(
        TopicRef topic, RecurrenceRecord record, long runningSince, long now,
        CancellationToken stop)
    {
        var (cron, through) = (declared.Cron, record.Through);
        var due = declared.SelectDue(through, runningSince, now);
        foreach (var at in due)
        {
            var message = Serialize(at);
            var options = at == due[^1] ? parts.ChooseAcks(topic.Id) : PublishOptions.Default;
            await PublishAsync(message, options, stop).ConfigureAwait(false);
            record = record with { Last = at, LastKey = KeyOf(topic, message) };
        }

        var first = cron.FindNext(through);
        if (due.FirstOrDefault() != first)
        {
            // Skipping is the purpose of a limit of 0 or 1, but a higher one was meant to suffice.
            var isIntended = declared.Options.MaxMissed <= 1 && due.Length < Recurrence.BacklogMax;
            var level = isIntended ? LogLevel.Information : LogLevel.Warning;
            var since = CronSchedule.FormatUtc(first);
            LogSkipped(parts.Node.Logger, level, declared.Name, topic.Name, since, due.Length);
            record = record with { CompleteSince = runningSince };
        }

        var latest = cron.FindLatest(through, now, countMax: 1)[0];
        return record with { Through = latest, Next = cron.FindNext(latest) };
    }

    /// <summary>
    /// Creates the last message again, so that a factory which uses more than its argument is found
    /// before a partition makes that matter.
    /// </summary>
    public void CompareWithLast(TopicRef topic, RecurrenceRecord record)
    {
        if (record.Last is not { } last || record.LastKey == _comparedKey)
        {
            return;
        }

        _comparedKey = record.LastKey;
        var own = Serialize(last);
        if (KeyOf(topic, own) != record.LastKey)
        {
            WarnOfDifference(own);
        }
    }

    /// <exception cref="GossipException">The message could not be published.</exception>
    public SerializedMessage Serialize(long at) =>
        parts.Node.Serialize(declared.Topic, declared.CreateMessage(at));

    private static string KeyOf(TopicRef topic, SerializedMessage message) =>
        IdempotencyKeys.SharedBy(topic.Id, new(message.Data, [.. message.Headers]))!;

    private async Task PublishAsync(
        SerializedMessage message, PublishOptions options, CancellationToken stop)
    {
        try
        {
            await parts.Node.PublishBatchAsync(
                declared.Topic, [OutgoingMessage.Of(message)],
                options with { HasPermanentIds = true }, stop).ConfigureAwait(false);
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.MessageIdConflict or GossipErrorCodes.KeyConflict)
        {
            WarnOfDifference(message);
        }
    }

    private void WarnOfDifference(SerializedMessage message)
    {
        if (!_hasWarned)
        {
            _hasWarned = true;
            LogDifference(parts.Node.Logger, message.MessageId!, declared.Topic);
        }
    }

    [LoggerMessage(951, LogLevel.Warning,
        "The recurring message '{id}' of topic '{topic}' was published with other content than "
        + "this instance creates for it. If two instances publish different copies, both are "
        + "handled. Create the message only from the time that the function is given.")]
    private static partial void LogDifference(ILogger logger, string id, string topic);

    [LoggerMessage(EventId = 952, Message =
        "The recurring message '{name}' of topic '{topic}' has missed its occurrences since "
        + "{since}. The node has published the latest {count}, and skips the others.")]
    private static partial void LogSkipped(
        ILogger logger, LogLevel level, string name, TopicName topic, string since, int count);
}
