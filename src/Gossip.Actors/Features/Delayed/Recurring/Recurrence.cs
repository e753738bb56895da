namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>A valid declaration of a recurring message.</summary>
internal sealed record Recurrence(
    string Name, string Topic, CronSchedule Cron, RecurringMessageOptions Options,
    Func<DateTimeOffset, OutgoingMessage> Factory)
{
    /// <summary>Keeps a frequent schedule from flooding its consumers after a long outage.
    /// </summary>
    public const int BacklogMax = 1000;

    /// <exception cref="GossipException">options-invalid, topic-in-memory.</exception>
    public static Recurrence Create<T>(
        string name, string cron, string topic, Func<DateTimeOffset, T> create,
        RecurringMessageOptions? options, string? timeZone = null)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(cron);
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentNullException.ThrowIfNull(create);
        options ??= new();
        ArgumentNullException.ThrowIfNull(options.TimeZone);
        DurableFeature.Recurrences.ThrowIfInMemory(topic);
        try
        {
            Check(name, options);
            TopicText.Validate(topic);
            var zone = timeZone is null ? options.TimeZone : CronSchedule.FindZone(timeZone);
            return new(name, topic, new(cron, zone), options, at => OutgoingMessage.Of(create(at)));
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw Refuse(name, e.Message);
        }
    }

    public static GossipException Refuse(string name, string reason) => new(
        GossipErrorCodes.OptionsInvalid,
        $"The recurring message '{name}' cannot be declared. {reason}");

    /// <summary>
    /// The message depends on neither the expression nor the zone, so that two versions can share
    /// it. Also, Npgsql refuses a time that is not in UTC.
    /// </summary>
    public OutgoingMessage CreateMessage(long at) =>
        Factory(DateTimeOffset.FromUnixTimeMilliseconds(at)) with
        {
            MessageId = $"{Name}@{CronSchedule.FormatUtc(at)}",
            PartitionKey = Name,
            Subject = Options.Subject,
            Headers = Options.Headers,
        };

    /// <summary>Selects what to publish of the occurrences that nobody has dealt with.</summary>
    /// <param name="after">See <see cref="RecurrenceRecord.Through"/>.</param>
    /// <param name="runningSince">The occurrences up to this time were missed.</param>
    /// <param name="now">The trusted time.</param>
    public long[] SelectDue(long after, long runningSince, long now)
    {
        var missed = Cron.FindLatest(after, Math.Min(runningSince, now), Options.MaxMissed);
        var current = Cron.FindLatest(Math.Max(after, runningSince), now, BacklogMax);
        return [.. missed.Concat(current).TakeLast(BacklogMax)];
    }

    private static void Check(string name, RecurringMessageOptions options)
    {
        if (!GroupId.IsName(name))
        {
            throw new FormatException(
                $"Its name must have 1 to {GroupId.NameLengthMax} ASCII letters, digits, dots, "
                + "hyphens and underscores.");
        }

        if (options.MaxMissed is < 0 or > BacklogMax)
        {
            throw new FormatException(
                $"The number of missed occurrences must be from 0 to {BacklogMax}, not "
                + $"{options.MaxMissed}.");
        }
    }
}
