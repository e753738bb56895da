using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>Publishes the occurrences of a recurring message.</summary>
internal sealed partial class OccurrencePublisher(ScheduleParts parts, Recurrence declared)
{
    /// <summary>The last occurrence that is published, but waits for a peer; 0 if none does.
    /// </summary>
    public long UnconfirmedThrough { get; private set; }

    /// <summary>Returns the record that says what was published and skipped.</summary>
    /// <exception cref="AcknowledgementException">No peer has the messages yet.</exception>
    public async Task<RecurrenceRecord> PublishDueAsync(
        TopicRef topic, RecurrenceRecord record, long runningSince, long now,
        CancellationToken stop)
    {
        var (cron, through) = (declared.Cron, record.Through);
        var due = declared.SelectDue(through, runningSince, now);
        if (due is [.. var earlier, var last])
        {
            var message = Serialize(last);
            var unpublished = earlier.Where(at => at > UnconfirmedThrough).Select(SerializeOrSkip);
            foreach (var one in unpublished.OfType<SerializedMessage>())
            {
                await PublishAsync(one, PublishOptions.Default, stop).ConfigureAwait(false);
            }

            var options =
                parts.ChooseAcks(topic.Id) with { OnStored = _ => UnconfirmedThrough = last };
            await PublishAsync(message, options, stop).ConfigureAwait(false);
            UnconfirmedThrough = 0;
            record = record with { Last = last, LastKey = KeyOf(topic, message) };
        }

        var first = cron.FindNext(through);
        if (due.FirstOrDefault() != first)
        {
            // Skipping is the purpose of a limit of 0 or 1, but a higher one was meant to suffice.
            var isIntended = declared.Options.MaxMissed <= 1 && due.Length < Recurrence.BacklogMax;
            var level = isIntended ? LogLevel.Information : LogLevel.Warning;
            var since = CronSchedule.FormatUtc(first);
            var resumed = CronSchedule.FormatUtc(due.FirstOrDefault(cron.FindNext(now)));
            LogSkipped(parts.Node.Logger, level, declared.Name, topic.Name, since, resumed);
            record = record with { CompleteSince = runningSince };
        }

        var latest = cron.FindLatest(through, now, countMax: 1)[0];
        return record with { Through = latest, Next = cron.FindNext(latest) };
    }

    /// <exception cref="GossipException">The message could not be published.</exception>
    public SerializedMessage Serialize(long at) =>
        parts.Node.Serialize(declared.Topic, declared.CreateMessage(at));

    private static string KeyOf(TopicRef topic, SerializedMessage message) =>
        IdempotencyKeys.OfOccurrenceContent(topic.Id, new(message.Data, [.. message.Headers]))
        ?? "";

    /// <summary>A factory that fails for one time must not hold back all later ones.</summary>
    private SerializedMessage? SerializeOrSkip(long at)
    {
        try
        {
            return Serialize(at);
        }
        catch (Exception e) when (e is not GossipException { Code: GossipErrorCodes.Stopped })
        {
            LogFailure(parts.Node.Logger, declared.Name, CronSchedule.FormatUtc(at), e);
            return null;
        }
    }

    private async Task PublishAsync(
        SerializedMessage message, PublishOptions options, CancellationToken stop)
    {
        try
        {
            await parts.Node.PublishBatchAsync(
                declared.Topic, [OutgoingMessage.Of(message)],
                options with { HasPermanentIds = true, IsPaced = true }, stop)
                .ConfigureAwait(false);
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.MessageIdConflict or GossipErrorCodes.KeyConflict)
        {
            // The occurrence is published already, with other content.
        }
    }

    [LoggerMessage(954, LogLevel.Error,
        "The recurring message '{name}' cannot be created for {at}. The node skips that "
        + "occurrence, because a later one is due.")]
    private static partial void LogFailure(ILogger logger, string name, string at, Exception error);

    [LoggerMessage(EventId = 952, Message =
        "The recurring message '{name}' of topic '{topic}' has missed occurrences since "
        + "{since}. The node resumes with that of {resumed}, and skips the earlier ones.")]
    private static partial void LogSkipped(
        ILogger logger, LogLevel level, string name, TopicName topic, string since, string resumed);
}
