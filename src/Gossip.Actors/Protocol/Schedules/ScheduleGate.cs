using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Decides whether a node may publish the delayed messages of a topic that are due. Publishing
/// cannot be undone, so the node must not act on schedules that a member may have canceled, nor
/// take a schedule from a node that can publish it.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="patience">How long it waits for members: <c>times.catch-up-timeout</c>.</param>
internal sealed class ScheduleGate(Did self, TimeSpan patience)
{
    /// <summary>The author of a schedule gets this many timeouts before others publish it.
    /// </summary>
    private const int TakeOverTimeouts = 4;

    /// <summary>A restored store can have schedules that were canceled long ago.</summary>
    private const int RestoredTimeouts = 40;

    /// <summary>The time in which a new session names its topics.</summary>
    private static readonly TimeSpan NamingTime = TimeSpan.FromSeconds(2);

    private readonly string _self = self.ToString();

    /// <summary>The members that have had these schedules, and so are expected to name them.
    /// </summary>
    private readonly HashSet<Did> _holders = [];

    /// <summary>When the clock of each member was last seen to differ from this node's.</summary>
    private readonly Dictionary<Did, TimeSpan> _dissentedAt = [];

    private TimeSpan? _waitsSince;

    /// <summary>
    /// Returns the connected members with which the node must compare before it publishes anything:
    /// those that have connected since, and after a pause all of them.
    /// </summary>
    public List<Did> FindUncompared(Situation situation)
    {
        var (now, contact) = (situation.Now, situation.Contact);
        _holders.UnionWith(situation.Copies.Select(copy => copy.Did));
        List<Did> uncompared =
        [
            .. from link in contact.Links.Values
               group link.Since by link.Member into member
               let since = Later(member.Min(), contact.ResumedAt)
               where !situation.Copies.Any(c => c.Did == member.Key && c.FetchedAsOf >= since)
               where _holders.Contains(member.Key) || now - member.Min() < NamingTime
               select member.Key,
        ];

        // A member that never completes a comparison must not hold up the messages for ever.
        _waitsSince = uncompared.Count == 0 ? null : Later(_waitsSince ?? now, contact.ResumedAt);
        return now - _waitsSince < patience ? uncompared : [];
    }

    /// <summary>Whether a due message may be published, once the members have been compared.
    /// </summary>
    public bool Allows(ScheduleTurn turn, Situation situation)
    {
        var isOwn = turn.Terms.Author == _self;
        return HasWaitedAlone(turn, isOwn, situation) && !AwaitsWitness(turn, situation)
            && (isOwn || MayTakeOver(turn, situation));
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>
    /// A clock can be wrong since the start, which the hub or a further member is about to show.
    /// Only a delay that began in this run does not depend on it.
    /// </summary>
    private bool AwaitsWitness(ScheduleTurn turn, Situation situation) =>
        !turn.IsNew && !situation.Clock.IsVouchedFor
        && (situation.IsSite || situation.Clock.Uncertainty > 0)
        && situation.Now - situation.Contact.ResumedAt < patience;

    /// <summary>A member that has shut down cleanly holds nothing that this node lacks.</summary>
    private bool HasWaitedAlone(ScheduleTurn turn, bool isOwn, Situation situation)
    {
        var contact = situation.Contact;
        var aloneSince = Later(contact.LostAt, contact.ResumedAt);
        if (!contact.Links.IsEmpty || !(contact.HasMetMember || situation.RemembersMembers)
            || contact.StoppedAt > aloneSince
            || (turn.IsNew && turn.KnownSince >= aloneSince))
        {
            return true;
        }

        var timeouts = situation.IsRestored && !contact.HasMetMember && !turn.IsNew
            ? RestoredTimeouts
            : isOwn ? 1 : TakeOverTimeouts;
        return situation.Now - aloneSince >= patience * timeouts;
    }

    /// <summary>
    /// A connected author that is long overdue cannot publish, for example on a full disk. While
    /// its clock differs, it is not overdue by its own time, and later it corrects the schedule.
    /// </summary>
    private bool MayTakeOver(ScheduleTurn turn, Situation situation)
    {
        foreach (var (witness, _) in situation.Clock.Dissenters)
        {
            _dissentedAt[witness.Did] = situation.Now;
        }

        if (situation.Clock.IsInDoubt)
        {
            return false;
        }

        if (situation.FindConnected(turn.Terms.Author) is not var (author, since))
        {
            return true;
        }

        TimeSpan[] starts =
        [
            TimeSpan.FromMilliseconds(Math.Max(0, turn.At)), turn.KnownSince, since,
            situation.Contact.ResumedAt, _dissentedAt.GetValueOrDefault(author),
        ];
        return situation.Now - starts.Max() >= patience * TakeOverTimeouts;
    }

    /// <summary>What the node knows at one moment.</summary>
    /// <param name="Clock">What it believes of the time.</param>
    /// <param name="Contact">Its connections with members.</param>
    /// <param name="Copies">The connected members that share the schedules.</param>
    public sealed record Situation(
        ClockVerdict Clock, MemberContact Contact, ImmutableArray<MemberCopy> Copies)
    {
        /// <summary>Whether an earlier run has met a member.</summary>
        public bool RemembersMembers { get; init; }

        /// <summary>Whether the node knows that its store was restored.</summary>
        public bool IsRestored { get; init; }

        public bool IsSite { get; init; }

        public TimeSpan Now => Clock.Reading.Elapsed;

        /// <summary>Finds a member that is connected and shares the schedules.</summary>
        public (Did Member, TimeSpan Since)? FindConnected(string did) =>
            Holders.TryGetValue(did, out var found) ? found : null;

        private Dictionary<string, (Did Member, TimeSpan Since)> Holders => field ??= Contact
            .Links.Values.Where(link => Copies.Any(copy => copy.Did == link.Member))
            .DistinctBy(link => link.Member).ToDictionary(link => $"{link.Member}");
    }
}
