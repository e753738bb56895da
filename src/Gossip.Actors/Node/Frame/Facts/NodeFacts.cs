using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// What the state machines have reported and the rest of the node bases decisions on. It is
/// separate from <see cref="NodeReadModel"/>, so that what operators see can change without
/// changing what the node does.
/// </summary>
internal sealed class NodeFacts(IReadOnlyList<ISiblings>? siblings = null)
{
    private readonly ConcurrentDictionary<TopicId, StatusView.Delivery> _deliveries = new();
    private readonly ConcurrentDictionary<TopicId, StatusView.Topic> _holdings = new();
    private readonly ConcurrentDictionary<TopicId, TopicLogs> _logs = new();
    private volatile Signal.PeerRestrictions? _restrictions;

    /// <summary>The policy of each topic that has an owner.</summary>
    public TrustGatePolicies Policies { get; } = new();

    /// <summary>The nodes whose message ids count in public topics.</summary>
    public MemberHistory Members { get; init; } = new();

    public ContactRecord Contact { get; } = new();

    public DiscoveredAddresses Discovered { get; } = new();

    /// <summary>Null if the node has a store of its own, and while the core is built.</summary>
    public ISiblings? Siblings => siblings is [var only] ? only : null;

    /// <summary>The scopes of the public topics whose requests began before they were joined.
    /// </summary>
    public ConcurrentDictionary<TopicId, TopicScope> RequestScopes { get; } = new();

    /// <inheritdoc cref="Signal.TopicCarried.Latest"/>
    public ConcurrentDictionary<TopicId, LatestTerms> LatestTerms { get; } = new();

    /// <summary>When each topic was started in this run, and what it had delivered then.</summary>
    public ConcurrentDictionary<TopicId, (TimeSpan At, VectorClock? Delivered)> TopicStarts
    { get; } = new();

    /// <summary>
    /// Addresses at which peers are connected: the cluster's members there are not given up.
    /// </summary>
    public ImmutableHashSet<string> ConnectedAddresses { get; private set; } = [];

    /// <summary>The peers that are connected, and the addresses that are dialed.</summary>
    public ImmutableArray<PeerView> Peers { get; private set; } = [];

    /// <inheritdoc cref="StatusView.Peers.Connected"/>
    public ImmutableArray<Peer> Connected { get; private set; } = [];

    /// <inheritdoc cref="StatusView.Peers.Absent"/>
    public ImmutableArray<Peer> Absent { get; private set; } = [];

    /// <summary>The keys with which two running processes were last found connected.</summary>
    public IReadOnlySet<Did> SharedKeys { get; set; } = ImmutableHashSet<Did>.Empty;

    /// <summary>How far this node is with its first catch-up, as it tells its peers.</summary>
    public CatchUpStage Stage { get; set; } = CatchUpStage.Searching;

    /// <summary>
    /// The topics whose first catch-up is running, unless the node has given up waiting for members
    /// and has worked without them.
    /// </summary>
    public ConcurrentDictionary<TopicId, bool> FirstCopies { get; } = new();

    /// <summary>The periods are kept here, so that they outlast a restart of a topic's actor.
    /// </summary>
    public ConcurrentDictionary<TopicId, NeededPeriod> NeededPeriods { get; } = new();

    /// <summary>What packages have registered as <see cref="TopicFacts.IsUnused"/>.</summary>
    public ConcurrentDictionary<TopicName, Func<bool>> UnusedChecks { get; } = new();

    /// <summary>What libraries have declared, also for topics that are not joined.</summary>
    public ConcurrentDictionary<TopicName, TopicLimits> DeclaredLimits { get; } = new();

    /// <inheritdoc cref="StatusView.Stored.Held"/>
    public ImmutableArray<HeldEntries> Held { get; private set; } = [];

    /// <summary>For each topic that refuses publishes, a holder whose entries fill it.</summary>
    public IReadOnlyDictionary<TopicName, HeldEntries> FullTopics { get; private set; } =
        ImmutableDictionary<TopicName, HeldEntries>.Empty;

    /// <summary>Whether any topic has a message.</summary>
    public bool HasDeliveredAny => _deliveries.Any(topic => topic.Value.Position > 0);

    /// <summary>Peers that get no session or are asked last; null until reported.</summary>
    public Signal.PeerRestrictions? Restrictions
    {
        get => _restrictions;
        set => _restrictions = value;
    }

    /// <inheritdoc cref="ISiblings.Includes"/>
    public bool HasSeatHere(Did peer) => Siblings?.Includes(peer) == true;

    /// <inheritdoc cref="ISiblings.IsAway"/>
    public bool IsVacant(Did peer) => Siblings?.IsAway(peer) == true;

    /// <inheritdoc cref="ISiblings.IsReadDirectly"/>
    public bool IsReadDirectly(Did peer, TopicId topic) =>
        Siblings?.IsReadDirectly(peer, topic) == true;

    /// <inheritdoc cref="ISiblings.AreAloneIn"/>
    public bool IsOnlyInThisDatabase(TopicId topic) => Siblings?.AreAloneIn(topic) == true;

    /// <summary>Whether the node catches up with a shared store in a topic that it has joined.
    /// </summary>
    public bool FollowsSiblings(TopicId topic) =>
        Siblings?.StageOf(topic) is SiblingStage.Asking or SiblingStage.Done;

    /// <summary>
    /// From then on, a topic that cannot start no longer fails the node's start. Its own start is
    /// never repeated, so it must wait through an outage.
    /// </summary>
    public bool HasOpenedStoredTopics { get; set; }

    /// <summary>Lists the remembered members that may return, unlike vacant and deleted seats.
    /// </summary>
    public IEnumerable<Did> FindAwaitedMembers(NodeContext node) =>
        from key in Members.Remembered
        where key != node.Self.Did
        where !IsVacant(key) && (HasSeatHere(key) || node.Options.HasSeatlessMembers)
        select key;

    /// <summary>How far a topic has delivered each log.</summary>
    public StatusView.Delivery? DeliveryOf(TopicId topic) => _deliveries.GetValueOrDefault(topic);

    /// <inheritdoc cref="TopicLogs"/>
    public TopicLogs LogsOf(TopicId topic) => _logs.GetOrAdd(topic, static id => new(id));

    /// <summary>The digests of a topic's logs, and how they compare with those of peers.</summary>
    public StatusView.Topic? HoldingsOf(TopicId topic) => _holdings.GetValueOrDefault(topic);

    /// <summary>Where the logs of a topic are closed.</summary>
    public ImmutableArray<LogClosure> ClosuresOf(TopicId topic) =>
        DeliveryOf(topic)?.Closures ?? [];

    /// <summary>The connected peers of a topic, and when each was found equal.</summary>
    public ImmutableArray<LagView> ComparisonsOf(TopicId topic) => HoldingsOf(topic)?.Lags ?? [];

    /// <summary>Whether a connected peer counts as a copy of a topic, and so can acknowledge.
    /// </summary>
    public bool HasCountedPeer(TopicId topic) => HoldingsOf(topic)?.HasCountedPeer == true;

    /// <summary>Lists the connected members that are offered a topic, and usually join it.
    /// </summary>
    public IEnumerable<Peer> FindFollowers(LocalNode self, TopicName topic, TopicScope scope) =>
        from peer in Connected
        where peer.JoinsMemberTopics && TopicOffer.IsOffered(topic)
        where new PeerLocality(self.IsInRegion(peer.Region), peer.IsMember).IsWithin(scope)
        select peer;

    /// <summary>Keeps the facts that a state machine's report contains.</summary>
    public void Note(StatusView view)
    {
        switch (view)
        {
            case StatusView.Peers(var all) peers:
                (Peers, Connected, Absent) = (all, peers.Connected, peers.Absent);
                ConnectedAddresses =
                    [.. all.Where(p => p.IsConnected).Select(p => p.Address)];
                break;
            case StatusView.Delivery delivery:
                _deliveries[delivery.Id] = delivery;
                break;
            case StatusView.Topic holdings:
                _holdings[holdings.Id] = holdings;
                break;
            case StatusView.Stored stored:
                FullTopics = stored.Held.Where(held => held.RefusesPublishes)
                    .DistinctBy(held => held.Topic.Name).ToDictionary(held => held.Topic.Name);
                Held = stored.Held;
                break;
            case StatusView.Policy(var topic, var policy):
                Policies.Set(topic, policy);
                break;
        }
    }
}
