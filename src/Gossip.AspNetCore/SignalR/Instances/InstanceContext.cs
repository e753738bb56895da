using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>What the parts of one run of the backplane share. Thread-safe.</summary>
internal sealed class InstanceContext(
    GossipNode node, string topic, TimeSpan timeout, TimeProvider time, ILogger logger)
{
    private const int WaitSecondsMax = 120;

    private static readonly TimeSpan HeartbeatIntervalMax = TimeSpan.FromSeconds(2);

    private readonly long _started = time.GetTimestamp();
    private long _ids;

    public GossipNode Node => node;

    public string Topic => topic;

    /// <summary>The topic's quota, which the node's settings can change.</summary>
    public long TopicBytesMax { get; } = NodeStore.QuotaOf(node, topic);

    public TimeProvider Time => time;

    public ILogger Logger => logger;

    /// <summary>Tells this run from other instances, and from earlier runs of this one.</summary>
    public long Run { get; } = NodeRandom.NextInt64();

    /// <summary>The time since the start, including a suspend. It never depends on the date.
    /// </summary>
    public TimeSpan Now => time.GetElapsedTime(_started);

    /// <inheritdoc cref="GossipBackplaneOptions.InstanceTimeout"/>
    public TimeSpan Timeout => timeout;

    /// <summary>The time within which an instance that runs and is connected answers.</summary>
    public TimeSpan AnswerTime => timeout / 6;

    /// <summary>The longest time by which a slow instance delays a join of a group.</summary>
    public TimeSpan JoinTime => Clamp(timeout / 30, secondsMin: 1);

    /// <summary>The longest time by which a slow client delays its own hub method.</summary>
    public TimeSpan CallerTime => JoinTime;

    /// <summary>
    /// How long a stopping instance waits for the others. The default leaves half of the host's
    /// shutdown timeout to its other services.
    /// </summary>
    public TimeSpan LeaveTime => Clamp(timeout / 2, secondsMin: 3);

    public TimeSpan HeartbeatInterval =>
        AnswerTime < HeartbeatIntervalMax ? AnswerTime : HeartbeatIntervalMax;

    /// <summary>Returns an id that is unique among all instances.</summary>
    public string NextId() => $"{Run:x16}-{Interlocked.Increment(ref _ids)}";

    /// <summary>An application's long timeout must not hold up its calls for as long.</summary>
    private static TimeSpan Clamp(TimeSpan wait, int secondsMin) =>
        TimeSpan.FromSeconds(Math.Clamp(wait.TotalSeconds, secondsMin, WaitSecondsMax));
}
