using Gossip.Actors.Features.Groups.Formats;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The messages that a group has not handled and this node cannot read: retention deleted them
/// here, or no peer could serve them. They never become progress by themselves.
/// </summary>
internal sealed class MissingMessages
{
    /// <summary>Known losses must leave room in a status for those that are not reported.</summary>
    private const int ListedLossesBytesMax = GroupStatusFormat.OtherBytesMax * 3 / 4;

    private readonly FrontierDifference _unhandled = new();
    private readonly FrontierDifference _unreported = new();

    /// <summary>The last results, because their inputs seldom change.</summary>
    private (MessageFrontier? Lost, bool AreTooMany) _losses;
    private (MessageFrontier? All, MessageFrontier Part) _listed = (null, MessageFrontier.Empty);

    private MessageFrontier _suspected = MessageFrontier.Empty;
    private TimeSpan _suspectedAt;

    /// <summary>All that this node cannot read, handled or not.</summary>
    public MessageFrontier Unreadable { get; set; } = MessageFrontier.Empty;

    public MessageFrontier Unhandled(GroupState state) =>
        _unhandled.Subtract(Unreadable, state.Progress);

    public MessageFrontier Unreported(GroupState state) =>
        _unreported.Subtract(Unhandled(state), state.Lost);

    /// <summary>
    /// Returns the part of the unhandled messages that fits in a status. All nodes choose it by the
    /// same rule, so they can compare their parts. The rest follows as these are handled or lost.
    /// </summary>
    public MessageFrontier Listed(GroupState state)
    {
        var all = UnlistedLosses(state).IsEmpty ? Unhandled(state) : Unreported(state);
        if (!all.Equals(_listed.All))
        {
            var part = FrontierFormat.Split(all, GroupStatusFormat.OtherBytesMax).First();
            _listed = (all, part.SharedWith(all));
        }

        return _listed.Part;
    }

    /// <summary>
    /// Returns the buckets that must be left to another worker. Several workers may lack different
    /// messages of a bucket, so the first one that only some of them lack decides.
    /// </summary>
    public ulong Declined(GroupState state, IEnumerable<GroupStatus> workers, bool isOneBucket)
    {
        var unlisted = UnlistedLosses(state);
        var own = Listed(state);
        var (some, all, declined, decided) = (own, own, 0UL, 0UL);
        foreach (var other in own.IsEmpty ? [] : workers.Where(w => w.Role == WorkerRole.Working))
        {
            (some, all) = (some.Union(other.Missing), all.Intersect(other.Missing));
        }

        foreach (var range in some.Except(all).Except(state.Progress).Except(unlisted).Ranges)
        {
            foreach (var bucket in Buckets.In(range.Buckets & ~decided))
            {
                var isLacking = own.Contains(range.Log, range.From, Buckets.Bit(bucket));
                if (isOneBucket)
                {
                    return isLacking ? MessageRange.AllBuckets : 0;
                }

                declined |= isLacking ? Buckets.Bit(bucket) : 0;
            }

            decided |= range.Buckets;
        }

        return declined;
    }

    /// <summary>
    /// Returns what is newly lost: every known member has lacked it for the given time, which
    /// allows for progress that is still on its way.
    /// </summary>
    public MessageFrontier FindLost(
        GroupState state, StatusExchange others, TimeSpan patience, TimeSpan now)
    {
        var lacking = others.HaveAllSeen(0)
            ? others.Statuses.Aggregate(Unreported(state), (all, s) => all.Intersect(s.Missing))
            : MessageFrontier.Empty;
        _suspected = _suspected.Intersect(lacking);
        if (!_suspected.IsEmpty && now - _suspectedAt < patience)
        {
            return MessageFrontier.Empty;
        }

        var lost = _suspected;
        (_suspected, _suspectedAt) = (lacking.Except(lost), now);
        return lost;
    }

    private MessageFrontier UnlistedLosses(GroupState state)
    {
        var areTooMany = state.Lost.Equals(_losses.Lost)
            ? _losses.AreTooMany
            : FrontierFormat.Encode(state.Lost).Length > ListedLossesBytesMax;
        _losses = (state.Lost, areTooMany);
        return areTooMany ? state.Lost : MessageFrontier.Empty;
    }
}
