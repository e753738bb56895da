namespace Gossip.Actors;

/// <summary>Options of a recurring message. Give all instances the same.</summary>
public sealed record RecurringMessageOptions
{
    /// <summary>The zone in which the cron expression is read. The default is UTC.</summary>
    public TimeZoneInfo TimeZone { get; init; } = TimeZoneInfo.Utc;

    /// <summary>
    /// How many of the latest occurrences are published after all instances were down, from 0 to
    /// 1,000. The default of 1 suits a job that does all outstanding work, and 0 skips them all.
    /// </summary>
    public int MaxMissed { get; init; } = 1;

    /// <summary>The subject of each message; see <see cref="PublishOptions.Subject"/>.</summary>
    public string? Subject { get; init; }

    /// <summary>The headers of each message; see <see cref="PublishOptions.Headers"/>.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
}
