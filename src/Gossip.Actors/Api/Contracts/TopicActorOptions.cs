namespace Gossip.Actors;

/// <summary>How a node runs one topic actor.</summary>
public sealed record TopicActorOptions
{
    /// <summary>Timers cannot wait much longer.</summary>
    private static readonly TimeSpan DelayMax = TimeSpan.FromDays(1);

    private static readonly TimeSpan KeepMax = TimeSpan.FromDays(3650);

    /// <summary>
    /// What happens after a message has failed three times in a row. The default is
    /// <see cref="FailurePolicy.Retry"/>.
    /// </summary>
    public FailurePolicy OnFailure
    {
        get;
        init => field = value ?? throw new ArgumentNullException(nameof(value));
    } = FailurePolicy.Retry;

    /// <summary>
    /// The time before a parked actor first tries again. It doubles with each retry, up to
    /// <see cref="MaxRetryDelay"/>. The default is 1 second.
    /// </summary>
    public TimeSpan RetryDelay
    {
        get;
        init => field = Within(value, TimeSpan.FromMilliseconds(1), DelayMax, nameof(RetryDelay));
    } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The longest time between two retries, and so the longest that an actor stays parked after an
    /// outage has ended. The default is 30 seconds.
    /// </summary>
    public TimeSpan MaxRetryDelay
    {
        get;
        init => field =
            Within(value, TimeSpan.FromMilliseconds(1), DelayMax, nameof(MaxRetryDelay));
    } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long retention keeps the entries that a later version of the actor needs to handle
    /// messages of a type that this version does not know. They are kept at least this long and at
    /// most twice as long. The default of 3 days covers an upgrade that pauses for a weekend. With
    /// zero, such messages are skipped permanently.
    /// </summary>
    public TimeSpan KeepUnknownFor
    {
        get;
        init => field = Within(value, TimeSpan.Zero, KeepMax, nameof(KeepUnknownFor));
    } = TimeSpan.FromDays(3);

    /// <summary>
    /// The most bytes that <see cref="KeepUnknownFor"/> keeps from retention, because any author
    /// in the topic can publish an unknown type. The default is 256 MiB.
    /// </summary>
    public long KeepUnknownBytes
    {
        get;
        init => field = Within(value, 0, long.MaxValue, nameof(KeepUnknownBytes));
    } = 256 * 1024 * 1024;

    /// <summary>
    /// The time without progress after which the actor is reported as stuck, and the node as
    /// degraded. Nothing is canceled. The default of 45 seconds reports a stall within a minute;
    /// raise it if a message may take longer. <see cref="Timeout.InfiniteTimeSpan"/> turns it off.
    /// </summary>
    public TimeSpan StuckAfter
    {
        get;
        init => field = ReaderProgress.CheckStuckAfter(value);
    } = ReaderProgress.DefaultStuckAfter;

    private static T Within<T>(T value, T min, T max, string name)
        where T : IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, min, name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, max, name);
        return value;
    }
}

/// <summary>What a node does when a topic actor keeps failing on one message.</summary>
public sealed class FailurePolicy
{
    /// <summary>As long as a consumer group retries, so that an outage loses no message.</summary>
    private static readonly TimeSpan DefaultRetryTime = TimeSpan.FromHours(12);

    private FailurePolicy()
    {
    }

    /// <summary>Parks the actor, and tries the message again with growing delays.</summary>
    public static FailurePolicy Retry { get; } = new();

    /// <summary>Parks the actor until it is resumed or the node restarts.</summary>
    public static FailurePolicy StayParked { get; } = new() { IsManual = true };

    internal bool IsManual { get; private init; }

    /// <summary>The time after which a message is given up; null if it never is.</summary>
    internal TimeSpan? GivesUpAfter { get; private init; }

    internal TopicName? DeadLetterTopic { get; private init; }

    /// <summary>Whether the application has left the time of the retries to the node.</summary>
    internal bool HasDefaultTime { get; private set; }

    /// <summary>
    /// Retries for twelve hours, and then logs the message's position and continues without it. A
    /// <see cref="PermanentFailureException"/> does not wait for that time.
    /// </summary>
    public static FailurePolicy Skip() => Skip(DefaultRetryTime).WithDefaultTime();

    /// <summary>Logs the message's position and continues without it.</summary>
    /// <param name="retryFor">
    /// How long to retry first. A longer outage of a database skips messages.
    /// </param>
    public static FailurePolicy Skip(TimeSpan retryFor)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retryFor, TimeSpan.Zero);
        return new() { GivesUpAfter = retryFor };
    }

    /// <summary>As <see cref="Skip()"/>, but first publishes a copy of the message.</summary>
    /// <param name="topic">A topic that no node can read that cannot read the actor's.</param>
    /// <exception cref="FormatException">The name of the topic is invalid.</exception>
    /// <exception cref="GossipException">topic-in-memory.</exception>
    public static FailurePolicy DeadLetter(string topic) =>
        DeadLetter(topic, DefaultRetryTime).WithDefaultTime();

    /// <summary>Publishes a copy of the message to a topic and continues without it.</summary>
    /// <param name="topic">A topic that no node can read that cannot read the actor's.</param>
    /// <param name="retryFor">How long to retry first.</param>
    /// <exception cref="FormatException">The name of the topic is invalid.</exception>
    /// <exception cref="GossipException">topic-in-memory.</exception>
    public static FailurePolicy DeadLetter(string topic, TimeSpan retryFor)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retryFor, TimeSpan.Zero);
        DurableFeature.ActorDeadLetters.ThrowIfInMemory(topic);
        return new() { GivesUpAfter = retryFor, DeadLetterTopic = new(topic) };
    }

    /// <summary>Returns the policy for a test, which cannot wait for hours.</summary>
    internal FailurePolicy WithoutDefaultRetries() => this == Retry ? StayParked
        : HasDefaultTime ? new() { GivesUpAfter = TimeSpan.Zero, DeadLetterTopic = DeadLetterTopic }
        : this;

    private FailurePolicy WithDefaultTime()
    {
        HasDefaultTime = true;
        return this;
    }
}
