using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>The options of the outbox and the inbox of one class of <c>DbContext</c>.</summary>
public sealed record DbOutboxOptions
{
    /// <summary>
    /// Where every message must be stored before its row is deleted. A message can ask for more
    /// peers. While peers are missing, messages are still published, and their rows stay in the
    /// table. By default, a node with a store of its own needs one peer while a peer that counts as
    /// a copy is connected, and otherwise none.
    /// </summary>
    public Acks? Acks { get; init; }

    /// <summary>
    /// How often the table is searched for rows that have become due or that another process has
    /// left. A commit does not wait for this. The default of 1 second costs one query a second.
    /// </summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time without progress after which another instance takes over a topic. The default of
    /// 10 seconds is longer than a normal pause of a process or a database.
    /// </summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long an instance waits for the last messages that another instance has published to a
    /// topic. It then continues with a warning, and those messages may arrive out of order. All
    /// topics share this time, and a clean stop of the other instance can shorten it. The default
    /// of 1 minute outlasts a restart. <see cref="Timeout.InfiniteTimeSpan"/> always keeps the
    /// order.
    /// </summary>
    public TimeSpan HandoverTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The age of a waiting row at which the health check becomes degraded. The default of 45
    /// seconds reports a stall within a minute.
    /// </summary>
    public TimeSpan StuckAfter { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How long the inbox remembers a message. The default of 30 days outlasts a long absence of a
    /// node that holds a copy. <see cref="Timeout.InfiniteTimeSpan"/> keeps all records.
    /// </summary>
    public TimeSpan InboxRetention { get; init; } = TimeSpan.FromDays(30);

    /// <summary>The peers that every message needs, even while none is connected.</summary>
    internal int PeersMin => Acks?.PeerCount ?? 0;

    /// <summary>Lets a test treat its own time provider like a wrong system clock.</summary>
    internal bool ComparesAnyClock { get; init; }

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(PollInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(PollInterval, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(LeaseDuration, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(StuckAfter, TimeSpan.Zero);
        if (HandoverTimeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(HandoverTimeout, TimeSpan.Zero);
        }

        if (InboxRetention != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(InboxRetention, TimeSpan.Zero);
        }
    }
}
