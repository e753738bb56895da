using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// The one answer to whether a node may take a step that cannot be undone, such as publishing a
/// delayed message or a will, on what it knows of a topic. It may not after anything that can have
/// hidden a write, until it has compared with its members or has waited for them in vain. It waits
/// for no seat of its database, but must have just caught up with their tables.
/// </summary>
/// <param name="patience">How long it waits for members: <c>times.catch-up-timeout</c>.</param>
internal sealed class ActionGate(TimeSpan patience)
{
    /// <summary>A caller that has not asked for this long has had nothing to do.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    /// <summary>The time in which the topics that a new session has named reach the gate.</summary>
    private static readonly TimeSpan NamingTime = TimeSpan.FromSeconds(2);

    /// <summary>While the store fails, every new write is missed, so a comparison ages.</summary>
    private static readonly TimeSpan FailingComparisonAge = TimeSpan.FromSeconds(2);

    /// <summary>The members that have had the topic, and so are expected to name it.</summary>
    private readonly HashSet<Did> _holders = [];

    private TimeSpan _askedAt;
    private bool _wasComparing;

    /// <summary>The time spent on waiting for comparisons, over all connections.</summary>
    private TimeSpan _comparedFor;

    /// <inheritdoc cref="ActionVerdict.FirstAloneSince"/>
    private TimeSpan? _firstAloneSince;

    public ActionVerdict Judge(Situation situation)
    {
        var (now, contact) = (situation.Now, situation.Contact);
        var blindUntil = Later(contact.ResumedAt, situation.StoreFailedAt ?? default);
        TimeSpan? aloneSince = contact.Links.IsEmpty ? Later(contact.LostAt, blindUntil) : null;
        var uncompared = FindUncompared(situation, blindUntil);
        CountWaits(now, blindUntil, aloneSince, isComparing: !uncompared.IsEmpty);

        // Members that keep reconnecting without a comparison must not hold up the step for ever.
        var members = situation.IsStoreFailing || _comparedFor < patience ? uncompared : [];

        // A member that has shut down cleanly holds nothing that this node lacks.
        var missesMembers = (contact.HasMetMember || situation.RemembersMembers)
            && contact.StoppedAt <= aloneSince;
        _firstAloneSince ??= missesMembers ? aloneSince : null;
        return new(situation, patience, FindHold(situation, members))
        {
            Uncompared = members,
            AloneSince = missesMembers ? aloneSince : null,
            FirstAloneSince = _firstAloneSince,
        };
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static ActionHold FindHold(Situation situation, ImmutableArray<Did> uncompared) =>
        situation.AwaitsCopies ? ActionHold.Withdrawn
        : situation.LacksSeats ? ActionHold.Seats
        : uncompared.IsEmpty ? (situation.IsReceiving ? ActionHold.Receiving : ActionHold.None)
        : situation.IsStoreFailing ? ActionHold.StoreFails
        : ActionHold.Comparing;

    /// <summary>
    /// Lists the connected members that may have writes which this node has missed, and whose time
    /// for a comparison has not run out.
    /// </summary>
    private ImmutableArray<Did> FindUncompared(Situation situation, TimeSpan blindUntil)
    {
        var now = situation.Now;
        var oldest =
            situation.IsStoreFailing ? Later(blindUntil, now - FailingComparisonAge) : blindUntil;
        _holders.UnionWith(situation.Copies.Select(copy => copy.Did));
        return
        [
            .. from link in situation.Contact.Links.Values
               group link.Since by link.Member into member
               let since = Later(member.Min(), oldest)
               where !situation.Copies.Any(c => c.Did == member.Key && c.FetchedAsOf >= since)
               where _holders.Contains(member.Key) || situation.Unnamed.Contains(member.Key)
                   || now - member.Min() < NamingTime
               where situation.IsStoreFailing || now - since < patience
               select member.Key,
        ];
    }

    private void CountWaits(
        TimeSpan now, TimeSpan blindUntil, TimeSpan? aloneSince, bool isComparing)
    {
        var isConfirmed = aloneSince is null && !isComparing;
        if (isConfirmed || now - _askedAt > IdleTime || blindUntil >= _askedAt)
        {
            (_comparedFor, _firstAloneSince) = (TimeSpan.Zero, null);
        }
        else if (now - aloneSince >= patience)
        {
            _comparedFor = TimeSpan.Zero;
        }
        else if (_wasComparing)
        {
            _comparedFor += now - _askedAt;
        }

        (_askedAt, _wasComparing) = (now, isComparing);
    }

    /// <summary>What the node knows at one moment.</summary>
    /// <param name="Clock">What it believes of the time.</param>
    /// <param name="Contact">Its connections with the members that may write to the topic.</param>
    /// <param name="Copies">The connected peers that share the topic.</param>
    public sealed record Situation(
        ClockVerdict Clock, MemberContact Contact, ImmutableArray<MemberCopy> Copies)
    {
        /// <summary>Whether the node has not just caught up with the other seats.</summary>
        public bool LacksSeats { get; init; }

        /// <summary>
        /// The other seats whose instances can take the step too, and since when. They are not part
        /// of <see cref="Contact"/>.
        /// </summary>
        public ImmutableArray<(Did Member, TimeSpan Since)> RunningSeats { get; init; } = [];

        /// <summary>Whether an earlier run has met a member that may write to the topic.</summary>
        public bool RemembersMembers { get; init; }

        /// <summary>The connected members that may not have named their topics yet.</summary>
        public ImmutableArray<Did> Unnamed { get; init; } = [];

        /// <summary>Whether the node knows that its store was restored.</summary>
        public bool IsRestored { get; init; }

        /// <summary>When the topic last failed to store something, or recovered from that.
        /// </summary>
        public TimeSpan? StoreFailedAt { get; init; }

        /// <summary>Whether it has stored nothing since its last failure.</summary>
        public bool IsStoreFailing { get; init; }

        /// <summary>Whether the node is still fetching or applying entries of the topic.</summary>
        public bool IsReceiving { get; init; }

        /// <summary>Whether a fork has withdrawn writes whose copies have not arrived.</summary>
        public bool AwaitsCopies { get; init; }

        public TimeSpan Now => Clock.Reading.Elapsed;
    }
}
