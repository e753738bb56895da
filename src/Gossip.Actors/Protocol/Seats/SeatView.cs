using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// What a running instance knows about the other seats at one moment. It decides which of them the
/// instance dials, reads and deletes, which topics it joins, and what they may hide from it.
/// </summary>
/// <param name="List">The seats.</param>
/// <param name="Own">The seat of this instance, with the time for which it had been unused.</param>
/// <param name="AsOf">When the instance asked for the list, by its monotonic clock.</param>
internal sealed record SeatView(SeatList List, Seat Own, TimeSpan AsOf)
{
    /// <summary>A service that scales down at night finds its seats again in the morning.</summary>
    public static readonly TimeSpan DeleteAfter = TimeSpan.FromDays(1);

    /// <summary>In a longer time, an instance can have come, written and gone unnoticed.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(5);

    /// <summary>The claims with which peers are connected.</summary>
    public ImmutableHashSet<SeatClaim> Connected { get; init; } = [];

    /// <summary>The topics of the seats that are vacant or belong to this application.</summary>
    public ImmutableDictionary<long, ImmutableDictionary<TopicName, SeatTopic>> Topics
    { get; init; } = [];

    /// <summary>What this seat has read of the others.</summary>
    public ImmutableDictionary<long, SeatReading> Readings { get; init; } = [];

    /// <summary>Since when each occupant has not been connected; see <see cref="After"/>.</summary>
    public ImmutableDictionary<SeatClaim, (TimeSpan Since, bool WasMet)> Unreached
    { get; private init; } = [];

    /// <summary>The other seats in which an instance runs, or may still run.</summary>
    public IEnumerable<Seat> Occupied => Others.Where(seat => !IsVacant(seat));

    public IEnumerable<Seat> Vacant => Others.Where(IsVacant);

    /// <summary>Whether a seat is about to turn out held or vacant.</summary>
    public bool HasSilentSeat =>
        Occupied.Any(seat => !IsConnected(seat) && List.StateOf(seat) == SeatState.Silent);

    /// <summary>
    /// Whether the instance must catch up as a new node does. The spare seat of a rolling
    /// deployment lacks everything since the previous deployment.
    /// </summary>
    public bool IsOutdated => Own.SinceUse > SeatList.Lease;

    private IEnumerable<Seat> Others => List.Seats.Where(seat => seat.Id != Own.Id);

    /// <summary>Returns this view with what the previous one knew about absent occupants.</summary>
    public SeatView After(SeatView? previous) => this with
    {
        Unreached = Occupied.Where(seat => !IsConnected(seat)).Select(seat => seat.Claim)
            .Distinct().ToImmutableDictionary(
                claim => claim,
                claim => previous is not null && previous.Unreached.TryGetValue(claim, out var old)
                    ? old
                    : (AsOf, previous?.Connected.Contains(claim) == true)),
    };

    /// <summary>
    /// An occupant that is connected has only lost the database. It still replicates, so its seat
    /// hides nothing, and it must be able to continue there.
    /// </summary>
    public bool IsVacant(Seat seat) => List.IsUnoccupied(seat) && !IsConnected(seat);

    public bool IsVacant(Did peer) => List.Find(peer) is { } seat && IsVacant(seat);

    public bool IsConnected(Seat seat) =>
        seat.Claim.Instance == seat.Occupant && Connected.Contains(seat.Claim);

    public IEnumerable<SeatTopic> TopicsOf(Seat seat) =>
        Topics.GetValueOrDefault(seat.Id)?.Values ?? [];

    /// <summary>Whether a vacant seat can have the only copy of something in a topic.</summary>
    public bool HasUnread(TopicName topic) => Vacant.Any(seat => IsUnread(seat, topic));

    /// <summary>
    /// Whether a seat can have a write that this node will soon learn of, by reading the seat or
    /// from the instance that has just taken it. An instance that has renewed its seat since it
    /// disconnected, or that does not connect within a lease, is behind a partition instead.
    /// </summary>
    public bool MayHide(TopicName topic, MemberContact contact, TimeSpan now) =>
        !topic.IsInMemory
        && (now - AsOf > AgeMax || HasUnread(topic) || HasSilentSeat
            || Unreached.Values.Any(seat => !seat.WasMet && now - seat.Since < SeatList.Lease)
            || Occupied.Any(seat => contact.FindAbsence(seat.Did) > AsOf - seat.SinceRenewal));

    /// <summary>Lists the vacant seats with unread topics that this node has joined.</summary>
    public IEnumerable<Seat> FindUnread(Predicate<TopicName> isJoined) =>
        from seat in Vacant
        where TopicsOf(seat).Any(topic => isJoined(topic.Name) && IsUnread(seat, topic.Name))
        select seat;

    /// <summary>Lists the seats that are no longer needed, and whose deletion loses no message.
    /// </summary>
    public IEnumerable<Seat> FindDeletable(Predicate<TopicName> isJoined) =>
        from seat in Vacant
        where seat.Application == Own.Application && Topics.ContainsKey(seat.Id)
        where List.StateOf(seat) == SeatState.Vacant && seat.SinceUse >= DeleteAfter
        where TopicsOf(seat).All(topic =>
            IsLeft(topic.Name) || (isJoined(topic.Name) && !IsUnread(seat, topic.Name)))
        select seat;

    /// <summary>
    /// Lists the topics that this node must have: those of its application, and the delayed
    /// messages of a vacant seat, which a running one would offer. Sources come before companions.
    /// </summary>
    /// <param name="isJoined">Is asked for each companion when its turn has come.</param>
    public IEnumerable<SeatTopic> FindWanted(Predicate<TopicId> isJoined)
    {
        var offered =
            from seat in Others
            from topic in TopicsOf(seat)
            where seat.Application == Own.Application
                || CompanionTopics.SourceOfSchedules(topic.Name) is not null
            where !IsLeft(topic.Name)
            orderby CompanionTopics.SourceOf(topic.Name) is not null
            select topic;
        return offered.Distinct()
            .Where(topic => CompanionTopics.SourceOf(topic.Name) is not { } id || isJoined(id));
    }

    /// <summary>Lists the other seats of this application that have a topic.</summary>
    public IEnumerable<Seat> FindHolders(TopicName topic) =>
        Others.Where(seat => seat.Application == Own.Application && Has(seat, topic));

    private bool Has(Seat seat, TopicName topic) =>
        Topics.GetValueOrDefault(seat.Id)?.ContainsKey(topic) == true;

    private bool IsUnread(Seat seat, TopicName topic) =>
        Has(seat, topic) && Readings.GetValueOrDefault(seat.Id)?.Covers(seat, topic) != true;

    private bool IsLeft(TopicName topic) => List.Left.Contains(topic)
        || (CompanionTopics.SourceOf(topic) is { } source
            && List.Left.Any(left => TopicRef.Public(left).Id == source));
}
