using System.Collections.Immutable;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>Gathers the facts by which <see cref="TopicFitness"/> judges a topic.</summary>
internal sealed class TopicObserver(
    NodeContext node, IEntryStore store, NodeFacts facts, TopicFaults faults, CarriedTopics topics,
    ConnectionTable connections, SignalRouter router, IPeerExpectations peers)
{
    private readonly ExpectedPeers _expected = new(node, facts.Members);

    public IReadOnlyList<ITopicConsumer> Consumers { get; init; } = [];

    /// <summary>Reads what is the same for all topics.</summary>
    /// <param name="uptime">The time since the node began to connect.</param>
    /// <param name="isEmpty">Whether it began without data, and no first wait has ended.</param>
    public Surroundings ReadSurroundings(TimeSpan uptime, bool isEmpty)
    {
        var (options, times) = (node.Options, node.Options.Times);
        var given = options.Bootstrap.Concat(facts.Discovered.All).ToHashSet();
        var dialed = facts.Peers.Where(peer => given.Contains(peer.Address)).ToList();
        var isStarting = uptime < times.CatchUpTimeout;

        // Without any members, the nodes that this one was told to dial are all that it has.
        var chosen = dialed
            .Where(peer => !options.HasMembers || options.Bootstrap.Contains(peer.Address))
            .Where(peer => peer.IsDialed).Select(peer => peer.Did).ToHashSet();
        var now = node.Now.UnixMilliseconds;
        var byTrust = connections.All.Where(link => !facts.IsVacant(link.Peer)).ToLookup(link =>
            facts.Members.Includes(link.Peer, now) || chosen.Contains(link.Peer.ToString()));
        var answered = ExpectedPeers.FindAnsweredAddresses(dialed, byTrust[true]);
        var silent = dialed.FindAll(peer => peer.IsDialed && !answered.Contains(peer.Address));

        var hasJustStarted = peers.AwaitsMembers && uptime < times.RedialWait;
        var mayBeDialed =
            hasJustStarted && (peers.DiscoversPeers || !_expected.AreAllConnected(byTrust[true]));
        var search = new MemberSearch
        {
            MayHaveMembers = peers.KnowsOrSeeksPeers,
            HasSilentAddress = silent.Count > 0,
            IsKeptOut = isEmpty && !options.IsSite && silent.Exists(KeepsOut),
            IsDialing = isStarting && silent.Exists(peer => peer.Attempts == 0),
            HasJustStarted = hasJustStarted,
            ExpectsMore = isStarting && (silent.Count > 0 || mayBeDialed),
        };
        return new(
            [.. byTrust[true]],
            byTrust[false].ToLookup(link => link.Peer),
            facts.Siblings?.AreOutsidersServices == true
                ? LimitToFirstDials(search, uptime)
                : search,
            new(() => Consumers.SelectMany(each => each.Actors).ToLookup(actor => actor.Topic)));

        // The long handshake of a hub outlasts the timeout, so its first dial must end first.
        bool KeepsOut(PeerView peer) => options.Bootstrap.Contains(peer.Address)
            && (peer.IsOccupied || (peer.Attempts == 0 && options.Preset == GossipPreset.Hub));
    }

    public TopicObservation Observe(TrackedTopic tracked, Surroundings around)
    {
        var (id, name) = tracked.Topic;
        var policy = name.IsPublic ? null : facts.Policies.Of(id);
        var copies = facts.HoldingsOf(id)?.Copies ?? [];
        if (node.Options.Preset == GossipPreset.Hub && facts.FullTopics.ContainsKey(name))
        {
            // The hub leaves these entries at the site on purpose, so it is not behind.
            var members = facts.Connected.Where(peer => peer.IsMember).Select(peer => peer.Did);
            copies = ImmutableArray.CreateRange(
                copies, one => members.Contains(one.Did) ? one : one with { LacksSince = null });
        }

        // After the copies, so that it is at least as new as they are.
        var delivery = facts.DeliveryOf(id);
        var isNew = !tracked.Fitness.HasCaughtUp;
        var needsStore = !name.IsInMemory || !name.IsPublic;
        return new()
        {
            Members = ImmutableArray.CreateRange(MembersOf(tracked, around), CopyAt, (id, copies)),
            Seats = facts.Siblings is null ? [] : SeatsAmong(copies, id),
            Unawaited = facts is { Siblings: null, Absent: [] } ? [] : FindUnawaited(id),
            SiblingStage = facts.Siblings?.StageOf(id) ?? SiblingStage.NotUsed,
            Search = !SearchesMembers(tracked) ? new()
                : isNew && peers.AwaitsMembers ? around.Search with { MayHaveMembers = true }
                : around.Search,
            CannotStore = (needsStore && store.Fault is not null) || faults.Of(id) is not null,
            IsOwned = !name.IsPublic,
            Owner = policy?.Owner,
            LacksPolicy = !name.IsPublic && policy?.Owner is null,
            LacksInvitation = policy is { Owner: not null, MayRead: false },
            IsDelivering = delivery?.IsDelivering == true,
            GapSearchTime = UnavailableSlotSearch.PatienceOf(node.Options)
                + node.Options.Times.RoundInterval,
            Blocked = delivery?.Waiting ?? [],
            Position = delivery?.Position ?? 0,
            EntityPosition = isNew ? FindEntityPosition(tracked, around) : null,
        };
    }

    /// <summary>Asks the members of these topics whether they have them.</summary>
    public void Probe(IEnumerable<TrackedTopic> open, Surroundings around)
    {
        var questions =
            from tracked in open
            from link in MembersOf(tracked, around)
            group tracked by link.Id;
        foreach (var asked in questions)
        {
            router.Tell(new Signal.ProbeAsked(asked.Key, [.. asked.Select(t => t.Topic.Id)]));
        }
    }

    /// <summary>A service that does not answer the first dial is probably scaled to zero.</summary>
    private MemberSearch LimitToFirstDials(MemberSearch search, TimeSpan uptime)
    {
        var isAboutToDial =
            peers.HasBootstrap && facts.Peers.IsEmpty && uptime < node.Options.Times.RedialWait;
        var isDialing = search.IsDialing || isAboutToDial;
        return new() { MayHaveMembers = isDialing, IsDialing = isDialing, ExpectsMore = isDialing };
    }

    /// <summary>A seat waits for absent members of other kinds only if it may lack much.</summary>
    private bool SearchesMembers(TrackedTopic tracked) =>
        facts.FollowsSiblings(tracked.Topic.Id)
            ? node.Options.HasSeatlessMembers && (!tracked.RepeatsCatchUp
                || ((facts.Siblings!.WasLongAway || tracked.IsInherited)
                    && !facts.IsOnlyInThisDatabase(tracked.Topic.Id)))
            : !IsKeptFromGuests(tracked.Topic.Name) || peers.CanHaveOlderMembers;

    private ImmutableArray<MemberCopy> SeatsAmong(ImmutableArray<MemberCopy> copies, TopicId id) =>
        copies.RemoveAll(copy => !facts.IsReadDirectly(copy.Did, id) || facts.IsVacant(copy.Did));

    private ImmutableArray<Did> FindUnawaited(TopicId topic) =>
    [
        .. from key in facts.Siblings?.Keys ?? []
           where facts.IsVacant(key) || facts.IsReadDirectly(key, topic)
           select key,
        .. facts.Absent.Where(peer => peer.Service is not null).Select(peer => peer.Did),
    ];

    /// <summary>Every topic is judged each second, and usually all have the same members.</summary>
    private ImmutableArray<PeerLink> MembersOf(TrackedTopic tracked, Surroundings around) =>
        facts.Siblings is null && around.Others.Count == 0 && !IsKeptFromGuests(tracked.Topic.Name)
            ? around.Trusted
            : SelectMembers(tracked, around);

    private ImmutableArray<PeerLink> SelectMembers(TrackedTopic tracked, Surroundings around) =>
        [.. SourcesOf(tracked, around).Where(l => !facts.IsReadDirectly(l.Peer, tracked.Topic.Id))];

    /// <summary>
    /// A stranger must not be able to make this node ready, or keep it from that. Nor may one slow
    /// site hold up a new hub node that can copy from the other.
    /// </summary>
    private IEnumerable<PeerLink> SourcesOf(TrackedTopic tracked, Surroundings around)
    {
        if (IsKeptFromGuests(tracked.Topic.Name))
        {
            var now = node.Now.UnixMilliseconds;
            return around.Trusted.Where(link => facts.Members.Includes(link.Peer, now));
        }

        var isNewOnHub = node.Options.Preset == GossipPreset.Hub && !tracked.Fitness.HasCaughtUp;
        return isNewOnHub && around.HasMember
            ? around.Trusted
            : around.Trusted.Concat(topics.WritersOf(tracked.Topic.Id).SelectFrom(around.Others));
    }

    /// <summary>Neither a hub nor a site waits for the other to bring such a topic.</summary>
    private bool IsKeptFromGuests(TopicName topic) =>
        topic.IsPublic && node.Options is { HasGuests: true, GroupsMembersOnly: true };

    private static MemberCopy CopyAt(
        PeerLink link, (TopicId Id, ImmutableArray<MemberCopy> Copies) topic)
    {
        var copy = new MemberCopy(link.Peer);
        foreach (var known in topic.Copies)
        {
            if (known.Did == link.Peer)
            {
                copy = known;
                break;
            }
        }

        return link.ProbeAnswer is { } answer && answer.Topics.TryGetValue(topic.Id, out var has)
            ? copy with
            {
                Stage = answer.Stage,
                CompleteSince = answer.CompleteSince,
                HasTopic = copy.HasTopic || has,
            }
            : copy;
    }

    /// <summary>A class that is parked is reported by itself, and is not waited for.</summary>
    private static long? FindEntityPosition(TrackedTopic tracked, Surroundings around) =>
        tracked.EntityClasses.IsEmpty ? null : around.Actors.Value[tracked.Topic.Name]
            .Where(actor => actor is { Lag: > 0, State: not TopicActorState.Parked }
                && tracked.EntityClasses.Contains(actor.Name))
            .Min(actor => (long?)actor.Position);

    /// <summary>The facts that are the same for all topics.</summary>
    public sealed record Surroundings(
        ImmutableArray<PeerLink> Trusted, ILookup<Did, PeerLink> Others, MemberSearch Search,
        Lazy<ILookup<TopicName, TopicActorStatus>> Actors)
    {
        public bool HasMember => !Trusted.IsEmpty;

        public bool HasPeer => HasMember || Others.Count > 0;
    }
}
