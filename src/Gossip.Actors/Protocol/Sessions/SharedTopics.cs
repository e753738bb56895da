using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Topics shared with one peer: those that both carry, that the peer may read as far as we know,
/// and whose scope the link is in. Any other is answered as one that does not exist here.
/// </summary>
internal sealed class SharedTopics(Link link, bool isOutbound, int topicsMax)
{
    /// <summary>Offers of policy at a time: the largest ones fill a quarter of the default queue.
    /// </summary>
    private const int OffersMax = 4;

    private readonly SortedDictionary<TopicId, Signal.TopicCarried> _carried = [];
    private readonly SortedSet<TopicId> _subscribed = [];
    private readonly HashSet<Hash> _tokens = [];

    /// <summary>Topics that both carry, and that wait for their turn to be shared.</summary>
    private readonly SortedSet<TopicId> _waiting = [];

    /// <summary>Topics of which the peer has forgotten that we carry them.</summary>
    private readonly HashSet<TopicId> _forgotten = [];

    /// <summary>Topics whose policy may have entries that the peer was not offered.</summary>
    private readonly SortedSet<TopicId> _unoffered = [];
    private readonly Dictionary<TopicId, HashSet<Entry>> _offered = [];

    /// <summary>The <see cref="CompanionTopics"/> that are carried here, by their source.</summary>
    private readonly Dictionary<TopicId, SortedSet<TopicId>> _companions = [];

    /// <summary>The topics whose schedules the peer may offer, by the token that it would send.
    /// </summary>
    private readonly Dictionary<Hash, TopicId> _scheduleTokens = [];

    private readonly HashSet<TopicId> _requestTopics = [];

    /// <summary>The names of topics on this link; null before the hellos.</summary>
    private TopicTokens? _names;

    public LimitExchange Limits { get; } = new();

    /// <inheritdoc cref="GossipMessage.Hello.IsBasic"/>
    public bool IsBasic { get; set; }

    /// <summary>The number of the peer's process.</summary>
    public ulong Instance { get; set; }

    /// <inheritdoc cref="GossipMessage.Hello.HasGroups"/>
    public bool HasGroups { get; set; }

    /// <inheritdoc cref="GossipMessage.Hello.HasNoDisk"/>
    public bool HasNoDisk { get; set; }

    /// <inheritdoc cref="Peer.ServiceName"/>
    public string? Service { get; set; }

    /// <inheritdoc cref="Peer.JoinsMemberTopics"/>
    public bool JoinsMemberTopics { get; set; }

    /// <summary>Whether the peer is a member with the same <see cref="LocalNode.Application"/>.
    /// </summary>
    public bool IsOfApplication { get; set; }

    /// <summary>Where the peer is.</summary>
    public PeerLocality Locality { get; set; }

    /// <summary>Time from our hello until the peer named its first topic: for that it needs our
    /// nonce, so nobody can seem to be nearer than it is.</summary>
    public TimeSpan? RoundTrip { get; set; }

    /// <summary>True while a topic waits for <see cref="ShareNext"/>.</summary>
    public bool IsAnyWaiting => _waiting.Count > 0;

    /// <summary>Whether both carry the topic, and the peer may read it.</summary>
    public bool AreShared(TopicId topic) => _subscribed.Contains(topic);

    /// <summary>
    /// Whether the peer takes part in the topic's consumer groups: it may read the topic, and is a
    /// cluster member or one of the writers that the topic's owner admitted.
    /// </summary>
    public bool TakesPartInGroups(TopicId topic, Did peer) =>
        HasGroups && _carried.TryGetValue(topic, out var carried) && MayRead(carried, peer)
        && (Locality.IsMember || carried.Writers.Allow(peer));

    /// <summary>Whether the peer lies outside the scope of a topic that it may read.</summary>
    public bool IsOutOfScope(TopicId topic, Did peer) =>
        _carried.TryGetValue(topic, out var carried)
        && carried.Readers.Allow(peer) && !Locality.IsWithin(carried.Scope);

    /// <summary>
    /// Whether the peer has named a topic that it may replicate, even if it is not shared yet.
    /// </summary>
    public bool IsNamedByPeer(TopicId topic, Did peer, TopicTokens names) =>
        _tokens.Contains(names.Peek(topic).Hash) && !IsOutOfScope(topic, peer)
        && (!_carried.TryGetValue(topic, out var carried) || carried.Readers.Allow(peer));

    /// <summary>Records a carried topic; <see cref="Offer"/> tells the peer.</summary>
    public void Carry(Signal.TopicCarried carried)
    {
        _carried[carried.Topic] = carried;
        if (CompanionTopics.SourceOf(carried.Name) is { } source)
        {
            _companions.TryAdd(source, []);
            _companions[source].Add(carried.Topic);
        }

        if (CompanionTopics.SourceOfRequests(carried.Name) is not null)
        {
            _requestTopics.Add(carried.Topic);
        }

        if (!carried.Policy.IsEmpty || carried.Notices is { IsEmpty: false })
        {
            _unoffered.Add(carried.Topic);
        }
    }

    /// <summary>Withdraws and forgets a topic. Before the hellos, there are no names.</summary>
    public void Remove(TopicId topic, Did peer, TopicTokens? names, Outbox outbox)
    {
        _unoffered.Remove(topic);
        _offered.Remove(topic);
        _requestTopics.Remove(topic);
        if (!_carried.Remove(topic, out var removed))
        {
            return;
        }

        if (CompanionTopics.SourceOf(removed.Name) is { } source)
        {
            _companions[source].Remove(topic);
        }

        if (names is not null)
        {
            Withdraw(topic, peer, names, outbox);
            OfferCompanions(topic, peer, names, outbox);
            ExpectSchedules(topic, peer, names, outbox);
        }
    }

    /// <summary>
    /// Offers the policy of topics that the peer may read and has not named (see <see
    /// cref="PolicyOffers"/>), and the notices of those that it may not read.
    /// </summary>
    public void OfferPolicies(Did peer, TopicTokens names, Outbox outbox, int count = OffersMax)
    {
        foreach (var topic in TopicsToOffer(peer, names).ToArray())
        {
            if (TryOfferPolicy(topic, peer, names, outbox) && --count == 0)
            {
                return;
            }
        }
    }

    public bool HasOffers(Did peer, TopicTokens names) => TopicsToOffer(peer, names).Any();

    /// <summary>Sends the next offer if the peer has just named an offered topic.</summary>
    public void ConcludeOffer(TopicToken named, Did peer, TopicTokens names, Outbox outbox)
    {
        if (names.TryResolve(named, out var topic) && _offered.Remove(topic))
        {
            _unoffered.Remove(topic);
            OfferPolicies(peer, names, outbox, count: 1);
        }
    }

    /// <summary>A topic has a name on this link only while the peer has access to it.</summary>
    public bool AllowsDirectMessages(TopicId topic) =>
        !IsBasic && _requestTopics.Contains(topic) && _names!.Knows(topic);

    public bool IsWriter(TopicId topic, Did key) => _carried[topic].Writers.Allow(key);

    public bool Carries(TopicId topic) => _carried.ContainsKey(topic);

    /// <summary>Whether its topic is carried, has an owner, and the link is in its scope.</summary>
    public bool Takes(GossipMessage.PolicyOffer offer) =>
        _carried.TryGetValue(offer.Topic, out var carried)
        && !carried.Name.IsPublic && Locality.IsWithin(carried.Scope);

    /// <summary>Names every topic that is shared with this peer.</summary>
    public void Open(Did peer, TopicTokens names, Outbox outbox)
    {
        Invariant.Holds(_names is null, "the names of a link never change");
        _names = names;
        foreach (var topic in _carried.Keys)
        {
            Offer(topic, peer, names, outbox);
        }
    }

    /// <summary>Names a topic to the peer, or withdraws it if it is not shared with it.</summary>
    public void Offer(TopicId topic, Did peer, TopicTokens names, Outbox outbox)
    {
        var carried = _carried[topic];
        ExpectSchedules(topic, peer, names, outbox);
        if (!MayRead(carried, peer) || !IsAllowedBySource(carried, peer))
        {
            Withdraw(topic, peer, names, outbox);
            return;
        }

        if (!names.Knows(topic))
        {
            names.Learn(topic);
            Subscribe(carried, peer, names, outbox);
            if (_tokens.Contains(names.TokenOf(topic).Hash))
            {
                _subscribed.Add(topic);
                _waiting.Remove(topic);
            }
        }
        else if (Limits.AreUntold(names.TokenOf(topic), carried.Limits))
        {
            Subscribe(carried, peer, names, outbox);
        }

        if (_subscribed.Contains(topic))
        {
            Tell(topic, peer, true, outbox);
        }
    }

    /// <summary>Records a topic's <see cref="TopicOffer.Latest"/>, and names it again with them.
    /// </summary>
    public void OfferLatest(TopicId topic, LatestTerms? terms, Did peer, Outbox outbox)
    {
        if (!_carried.TryGetValue(topic, out var carried))
        {
            return;
        }

        _carried[topic] = carried = carried with { Latest = terms };
        if (terms is not null && IsOfApplication && _names?.Knows(topic) == true)
        {
            Subscribe(carried, peer, _names, outbox);
        }
    }

    /// <summary>Offers or withdraws a topic's companions, after its access changed.</summary>
    public void OfferCompanions(TopicId source, Did peer, TopicTokens names, Outbox outbox)
    {
        foreach (var topic in _companions.GetValueOrDefault(source) ?? Enumerable.Empty<TopicId>())
        {
            Offer(topic, peer, names, outbox);
        }
    }

    /// <summary>
    /// Takes a topic that the peer names. Unknown tokens are kept: we may carry that topic later,
    /// or learn that it is shared with this peer. False when there are too many: the peer is told
    /// to forget this one, and names it again when we do. Topics that we carry are not limited.
    /// </summary>
    public bool Hear(TopicToken token, Did peer, TopicTokens names, Outbox outbox)
    {
        var isCarried = names.TryResolve(token, out var topic);
        if (!isCarried
            && _tokens.Count - _subscribed.Count >= topicsMax
            && !_tokens.Contains(token.Hash))
        {
            Say(new GossipMessage.Unsubscribe(token), names, outbox);
            return false;
        }

        _tokens.Add(token.Hash);
        if (!isCarried && _scheduleTokens.TryGetValue(token.Hash, out var source))
        {
            outbox.Add(new Effect.JoinSchedules(source));
        }

        if (isCarried && !_subscribed.Contains(topic))
        {
            _waiting.Add(topic);
        }

        if (isCarried && _forgotten.Remove(topic))
        {
            Subscribe(_carried[topic], peer, names, outbox);
        }

        return true;
    }

    /// <summary>Takes the limits of a topic that <see cref="Hear"/> has kept.</summary>
    public void HearLimits(GossipMessage.Subscribe said, TopicTokens names)
    {
        if (_tokens.Contains(said.Token.Hash) && Limits.Hear(said.Token, said.Limits)
            && names.TryResolve(said.Token, out var topic))
        {
            // Sharing it again tells the other state machines, within the peer's rate.
            _waiting.Add(topic);
        }
    }

    public void ShareNext(Did peer, Outbox outbox)
    {
        var topic = _waiting.Min;
        _waiting.Remove(topic);
        _subscribed.Add(topic);
        Tell(topic, peer, true, outbox);
    }

    public void HearEnd(TopicToken token, Did peer, TopicTokens names, Outbox outbox)
    {
        _tokens.Remove(token.Hash);
        Limits.Hear(token, default);
        if (!names.TryResolve(token, out var topic))
        {
            return;
        }

        _waiting.Remove(topic);
        _forgotten.Add(topic);
        if (_subscribed.Remove(topic))
        {
            Tell(topic, peer, false, outbox);
        }
    }

    /// <summary>Repeats all shared topics, after another state machine was restarted.</summary>
    public void Restate(Did peer, Outbox outbox)
    {
        foreach (var topic in _subscribed)
        {
            Tell(topic, peer, true, outbox);
        }
    }

    /// <summary>
    /// Clips a message to what is shared with this peer; null for nothing. Other state machines
    /// may have sent it before they knew that a topic's readers or its scope changed.
    /// </summary>
    public static GossipMessage? Clip(GossipMessage message, TopicTokens names) => message switch
    {
        GossipMessage.Announcement(var topic, _, _) when !names.Knows(topic) => null,
        GossipMessage.PullRequest(var topic, _, _) when !names.Knows(topic) => null,
        GossipMessage.PullResponse(var topic, _, _, _, _) when !names.Knows(topic) => null,
        GossipMessage.ErasureRequest request when !names.Knows(request.Topic) => null,
        GossipMessage.ErasureResponse response when !names.Knows(response.Topic) => null,
        GossipMessage.Heads(var topic, _) when !names.Knows(topic) => null,
        GossipMessage.MeshControl(var topic) when !names.Knows(topic) => null,
        GossipMessage.EntryReport(var topic, _, _) when !names.Knows(topic) => null,
        GossipMessage.GroupReport report when !names.Knows(report.Topic) => null,
        GossipMessage.LogGuard guard when !names.Knows(guard.Topic) => null,
        GossipMessage.DirectMessages batch when !names.Knows(batch.Topic) => null,
        GossipMessage.AntiEntropy step when !step.Topics.All(t => names.Knows(t.Topic)) =>
            step with { Topics = [.. step.Topics.Where(t => names.Knows(t.Topic))] },
        _ => message,
    };

    private IEnumerable<TopicId> TopicsToOffer(Did peer, TopicTokens names) =>
        _unoffered.Where(topic => names.Knows(topic)
            ? !_tokens.Contains(names.TokenOf(topic).Hash)
            : NoticeOf(topic, peer) is not null);

    /// <summary>Sends the next part of a policy; false if all of it has been offered.</summary>
    private bool TryOfferPolicy(TopicId topic, Did peer, TopicTokens names, Outbox outbox)
    {
        var entries = NoticeOf(topic, peer) ?? _carried[topic].Policy;
        var offered = _offered.GetValueOrDefault(topic) ?? new(entries.Length);
        if (PolicyOffers.Of(entries.RemoveAll(offered.Contains)) is not { } offer)
        {
            _unoffered.Remove(topic);
            return false;
        }

        offered.UnionWith(offer.Entries);
        _offered[topic] = offered;
        Say(offer, names, outbox);
        return true;
    }

    private bool MayRead(Signal.TopicCarried carried, Did peer) =>
        carried.Readers.Allow(peer) && Locality.IsWithin(carried.Scope);

    private bool IsAllowedBySource(Signal.TopicCarried carried, Did peer) =>
        GroupId.SourceOf(carried.Name) is { } source ? MayReadDeadLetters(source, peer)
        : CompanionTopics.SourceOfRequests(carried.Name) is { } asked
            ? SharesRequests(asked, carried.SourceScope, peer)
        : CompanionTopics.SourceOfSchedules(carried.Name) is not { } target
            || SharesSchedules(target, peer);

    /// <summary>
    /// Whoever gets the requests of a topic can also answer them. Anybody can write to a public
    /// topic, so only cluster members are trusted there, as in consumer groups.
    /// </summary>
    private bool SharesRequests(TopicId topic, TopicScope? unjoinedScope, Did peer)
    {
        if (!_carried.TryGetValue(topic, out var carried))
        {
            return unjoinedScope is { } scope && Locality.IsMember && Locality.IsWithin(scope);
        }

        return MayRead(carried, peer)
            && CompanionTopics.SourceOf(carried.Name) is null
            && (carried.Name.IsPublic ? Locality.IsMember : carried.Writers.Allow(peer));
    }

    /// <summary>
    /// A node publishes the schedules that it holds under its own key. So it exchanges them only
    /// with instances of its own cluster that could publish the messages themselves.
    /// </summary>
    private bool SharesSchedules(TopicId topic, Did peer) => Locality.IsMember
        && _carried.TryGetValue(topic, out var carried) && MayRead(carried, peer)
        && CompanionTopics.SourceOf(carried.Name) is null
        && (carried.Name.IsPublic || carried.Writers.Allow(peer));

    /// <summary>Makes this node join a topic's schedules as soon as the peer has some.</summary>
    private void ExpectSchedules(TopicId topic, Did peer, TopicTokens names, Outbox outbox)
    {
        if (!Locality.IsMember)
        {
            return;
        }

        var token = names.Peek(CompanionTopics.SchedulesOf(topic).Id).Hash;
        if (!SharesSchedules(topic, peer))
        {
            _scheduleTokens.Remove(token);
        }
        else if (_scheduleTokens.TryAdd(token, topic) && _tokens.Contains(token))
        {
            outbox.Add(new Effect.JoinSchedules(topic));
        }
    }

    /// <summary>
    /// Until the policy of a topic with an owner has arrived, everybody counts as its reader, and
    /// nobody as its writer. Its dead letters must stay here for that time.
    /// </summary>
    private bool MayReadDeadLetters(TopicId source, Did peer) => TakesPartInGroups(source, peer)
        && (_carried[source].Name.IsPublic || _carried[source].Readers != ReadAccess.Everyone);

    private ImmutableArray<Entry>? NoticeOf(TopicId topic, Did peer) =>
        _carried[topic] is { Notices: { } notices } carried
        && Locality.IsWithin(carried.Scope) && notices.TryGetValue(peer, out var notice)
            ? notice
            : null;

    /// <summary>Stops sharing a topic with the peer, and forgets its token.</summary>
    private void Withdraw(TopicId topic, Did peer, TopicTokens names, Outbox outbox)
    {
        if (!names.Knows(topic))
        {
            return;
        }

        Say(new GossipMessage.Unsubscribe(names.TokenOf(topic)), names, outbox);
        _waiting.Remove(topic);
        _forgotten.Remove(topic);
        if (_subscribed.Remove(topic))
        {
            Tell(topic, peer, false, outbox);
        }

        names.Forget(topic);
    }

    private void Subscribe(Signal.TopicCarried carried, Did peer, TopicTokens names, Outbox outbox)
    {
        Invariant.Holds(MayRead(carried, peer), "a topic is named only to a peer that may read it");
        var message = Limits.Subscribe(names.TokenOf(carried.Topic), carried.Limits);
        var isOffered = JoinsMemberTopics && TopicOffer.IsOffered(carried.Name);
        var latest = IsOfApplication ? carried.Latest : null;
        TopicOffer? offer = isOffered ? new(carried.Name, carried.Scope) { Latest = latest } : null;
        Say(message with { Offer = offer }, names, outbox);
    }

    private void Say(GossipMessage message, TopicTokens names, Outbox outbox) =>
        outbox.Add(Effect.Transmit.Of(link, message, MessageCodec.Encode(message, names)));

    private void Tell(TopicId topic, Did peer, bool isSubscribed, Outbox outbox)
    {
        Invariant.Holds(
            !isSubscribed || MayRead(_carried[topic], peer),
            "a topic is shared only with a peer that may read it");
        outbox.Tell(new Signal.Subscribed(link, peer, topic, isSubscribed)
        {
            IsBasic = IsBasic,
            GuardingInstance = IsBasic ? null : Instance,
            DirectInstance = AllowsDirectMessages(topic) ? Instance : null,
            TakesPartInGroups = TakesPartInGroups(topic, peer),
            IsOutbound = isOutbound,
            IsMember = Locality.IsMember,
            HasNoDisk = HasNoDisk,
            Service = Service,
            KeepsLess = isSubscribed && _names is not null
                && Limits.PeerKeepsLess(_names.TokenOf(topic), _carried[topic].Limits),
            RoundTrip = RoundTrip ?? TimeSpan.MaxValue,
        });
    }
}
