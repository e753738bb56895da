using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Runs the rounds of anti-entropy: when, with which peers, and how each ended. Every interval some
/// peers, chosen by <see cref="PartnerSelection"/>; a new peer at once. With each peer at most one
/// round of ours runs, and one of its own.
/// </summary>
internal sealed class AntiEntropyMachine(GossipOptions options, Random random) : IStateMachine
{
    /// <summary>
    /// Round timeouts after which a round ends although it goes on: two nodes that hold a million
    /// logs, and much else to do, take some.
    /// </summary>
    private const int TimeoutsMax = 10;

    /// <summary>
    /// The same for a round whose digests are still on a slow link, an hour by default. A new round
    /// would send them again, whereas entries that have arrived stay.
    /// </summary>
    private const int DelayedTimeoutsMax = 360;

    private readonly SortedDictionary<Link, ComparedPeer> _peers = [];
    private readonly SortedDictionary<(Link Link, bool IsOurs), AntiEntropyRound> _rounds = [];

    /// <summary>Rounds that wait for a snapshot: of a peer that begins many, one does.</summary>
    private readonly HashSet<(Link Link, bool IsOurs)> _awaited = [];
    private readonly PartnerSelection _partners =
        PartnerSelection.Of(options.AntiEntropy.Partners, random);

    /// <summary>Guests have turns of their own, so that members do not wait behind hundreds.
    /// </summary>
    private readonly PartnerSelection _guests =
        PartnerSelection.Of(options.AntiEntropy.Partners, random);

    private readonly SortedSet<Link> _fresh = [];

    /// <summary>A hub's links with sites. They may be offline for weeks, which is no partition.
    /// </summary>
    private readonly HashSet<Link> _siteLinks = [];
    private readonly List<Call> _calls = [];
    private Signal.PeerRestrictions _restrictions = Signal.PeerRestrictions.None;
    private readonly PartitionDetector _partitions = new(options.Times.PartitionThreshold);
    private long _round;

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                outbox.After(options.Times.RoundInterval * random.NextDouble(), NextRound());
                break;
            case Signal.RoundDue(var round):
                _partitions.Release(SharesTopic, now, outbox);
                CompareNext(round, now, outbox);
                break;
            case Signal.FreshRoundsDue:
                CompareFresh(now, outbox);
                break;
            case Signal.Subscribed subscribed:
                Note(subscribed, outbox);
                break;
            case Signal.PeerDown down:
                _partitions.Disconnect(down, SharesTopic, now, outbox);
                Drop(down, now, outbox);
                break;
            case Signal.PartitionTimeout(var did, var number):
                _partitions.Judge(did, number, now, outbox);
                break;
            case Signal.PeerForgotten(var did):
                _partitions.Forget(did, _peers.Values.Any(p => p.Did.Equals(did)), outbox);
                break;
            case Signal.SnapshotTaken(var link, var id, var topics):
                Start(link, id, topics, now, outbox);
                break;
            case Signal.Received(var link, _, GossipMessage.AntiEntropy said, var bytes):
                Hear(link, said, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.CaughtUp(var link, var topic, var id):
                Step(link, id, now, outbox, round => round.CatchUp(topic, outbox));
                break;
            case Signal.RoundDelayed(var link):
                Delay(link, now);
                break;
            case Signal.RoundExpired(var link, var id):
                Expire(link, id, now, outbox);
                break;
            case Signal.SyncAsked asked:
                Sync(asked, now, outbox);
                break;
            case Signal.PeerRestrictions restrictions:
                _restrictions = restrictions;
                break;
            case Signal.ResendState:
                // It may be the version vectors that were restarted, and lost what they were asked.
                _awaited.ToList().ForEach(round => AskForSnapshot(round, outbox));
                break;
            case Signal.PeerUp(var link, { IsMember: false })
                when options.Preset == GossipPreset.Hub:
                _siteLinks.Add(link);
                break;
            case Signal.PeerUp(var link, var peer):
                _partitions.Connect(link, peer.Did, now);
                break;
            case Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    private bool SharesTopic(Did peer) =>
        _peers.Values.Any(p => p.Did.Equals(peer) && p.Topics.Count > 0);

    private Signal.RoundDue NextRound() => new Signal.RoundDue(_round + 1);

    private void Note(Signal.Subscribed subscribed, Outbox outbox)
    {
        var (link, did, topic, isSubscribed) = subscribed;
        if (!_peers.TryGetValue(link, out var peer))
        {
            if (!isSubscribed)
            {
                return;
            }

            // Answers to a round from before a restart must not end one of now.
            _peers.Add(link, peer = new(link, did, random.Next())
            {
                IsBasic = subscribed.IsBasic,
                IsGuest = options.HasGuests && !subscribed.IsMember,
            });
            _partitions.Return(did, outbox);
        }

        if (isSubscribed && !peer.Topics.Contains(topic))
        {
            _rounds.GetValueOrDefault((link, true))?.MissesTopics = true;
        }

        if (!isSubscribed)
        {
            peer.Topics.Remove(topic);
        }
        else if (peer.Topics.Add(topic))
        {
            peer.HasNewTopics = true;
            ScheduleFresh(peer, outbox);
        }
    }

    /// <summary>Rounds are rare in a fleet, so a topic that is joined later gets one too.</summary>
    private void ScheduleFresh(ComparedPeer peer, Outbox outbox)
    {
        if (peer.HasNewTopics && (peer.Began is null || options.HasGuests)
            && _fresh.Add(peer.Link) && _fresh.Count == 1)
        {
            // A peer names its topics one by one: gather them into one round.
            outbox.After(options.Times.HeadsInterval, new Signal.FreshRoundsDue());
        }
    }

    private void CompareFresh(ClockReading now, Outbox outbox)
    {
        var links = _fresh.ToArray();
        _fresh.Clear();
        foreach (var link in links.Where(link => IsFree(_peers[link])))
        {
            Begin(link, now, outbox);
        }
    }

    private void CompareNext(long round, ClockReading now, Outbox outbox)
    {
        if (round != _round + 1)
        {
            return;
        }

        _round = round;
        var free = _peers.Values.Where(IsFree).ToLookup(peer => peer.IsGuest);
        foreach (var peer in Choose(_partners, [.. free[false]])
            .Concat(Choose(_guests, [.. free[true]])))
        {
            Begin(peer.Link, now, outbox);
        }

        // A tenth of jitter: a cluster started at once does not stay in step.
        outbox.After(
            options.Times.RoundInterval * (0.95 + random.NextDouble() / 10), NextRound());
    }

    private IReadOnlyList<ComparedPeer> Choose(PartnerSelection selection, ComparedPeer[] peers) =>
        selection.Choose(peers, PartnerSelection.CountOf(options.AntiEntropy.Fanout, peers.Length));

    /// <summary>Whether a round may begin; a user may also ask for one in quarantine.</summary>
    private bool IsFree(ComparedPeer peer) => peer.Topics.Count > 0
        && !_rounds.ContainsKey((peer.Link, true))
        && !_restrictions.PassesOver(peer.Did, _peers.Values.Select(p => p.Did));

    /// <summary>Begins a round, unless one of ours runs with this peer.</summary>
    private void Begin(Link link, ClockReading now, Outbox outbox, string? method = null)
    {
        if (!_peers.TryGetValue(link, out var peer)
            || peer.Topics.Count == 0
            || _rounds.ContainsKey((link, true)))
        {
            return;
        }

        (peer.LastRound, peer.Began, peer.Method) = (peer.LastRound + 1, now.Elapsed, method);
        peer.Compared = now.Elapsed;
        peer.HasNewTopics = false;
        var id = new RoundId(peer.LastRound, IsOurs: true);
        var key = peer.IsBasic
            ? default(UInt128?)
            : new UInt128((ulong)random.NextInt64(), (ulong)random.NextInt64());
        Open(link, id, default, key, now.Elapsed, outbox);
        outbox.After(options.Times.RoundTimeout, new Signal.RoundExpired(link, id));
    }

    private void Hear(Link link, GossipMessage.AntiEntropy said, ClockReading now, Outbox outbox)
    {
        var id = new RoundId(said.Round, IsOurs: !said.IsInitiator);
        if (said is { Step: RoundStep.Summary, IsInitiator: true })
        {
            // In place of the peer's last round, which it gave up.
            Open(link, id, said.Summary, said.Key, now.Elapsed, outbox);
        }
        else
        {
            Step(link, id, now, outbox, round => round.Take(said, outbox));
        }
    }

    private void Open(
        Link link, RoundId id, Hash theirSummary, UInt128? roundKey, TimeSpan now, Outbox outbox)
    {
        var peer = id.IsOurs ? _peers[link] : null;
        _rounds[(link, id.IsOurs)] = new(
            link, id, theirSummary, new(options.AntiEntropy, peer?.Method), random)
        {
            Resume = peer?.Resume ?? ImmutableDictionary<TopicId, LogId?>.Empty,
            Peer = _peers.GetValueOrDefault(link)?.Did,
            OpenedAt = now,
            Key = roundKey is { } key ? new(key) : null,
        };
        if (_awaited.Add((link, id.IsOurs)))
        {
            AskForSnapshot((link, id.IsOurs), outbox);
        }
    }

    private void AskForSnapshot((Link Link, bool IsOurs) round, Outbox outbox) =>
        outbox.Tell(new Signal.TakeSnapshot(round.Link, _rounds[round].Id)
        {
            IsKeyed = _rounds[round].Key is not null,
        });

    private void Start(
        Link link,
        RoundId id,
        ImmutableArray<TopicSnapshot> topics,
        ClockReading now,
        Outbox outbox)
    {
        var key = (link, id.IsOurs);
        if (_awaited.Contains(key) && _rounds[key].Id != id)
        {
            AskForSnapshot(key, outbox); // The peer has begun another one meanwhile.
            return;
        }

        _awaited.Remove(key);
        Step(link, id, now, outbox, round => round.Start(topics, outbox));
    }

    /// <summary>Takes one step of a round; messages of rounds that are over are ignored.</summary>
    private void Step(
        Link link, RoundId id, ClockReading now, Outbox outbox, Action<AntiEntropyRound> step)
    {
        if (!_rounds.TryGetValue((link, id.IsOurs), out var round) || round.Id != id)
        {
            return;
        }

        step(round);
        round.LastStep = now.Elapsed;
        if (round.Outcome is { } outcome)
        {
            _rounds.Remove((link, id.IsOurs));
            if (id.IsOurs)
            {
                Report(link, outcome, isAnswered: true, now, outbox);
                ScheduleFresh(_peers[link], outbox);
            }
            else if (outcome.IsEqual && _peers.TryGetValue(link, out var peer))
            {
                peer.Compared = now.Elapsed;
            }
        }
    }

    /// <summary>
    /// Restarts the deadline of a round whose data is still moving. A long repair does not keep
    /// its round alive while other topics depend on the next one.
    /// </summary>
    private void Delay(Link link, ClockReading now)
    {
        if (_rounds.GetValueOrDefault((link, true)) is { } round
            && (!round.IsCatchingUp || (options.Push && !round.MissesTopics)))
        {
            round.LastDelay = now.Elapsed;
        }
    }

    /// <summary>
    /// Ends a round of ours that had no step for the round timeout, and was not waiting for data
    /// in that time.
    /// </summary>
    private void Expire(Link link, RoundId id, ClockReading now, Outbox outbox)
    {
        if (_rounds.GetValueOrDefault((link, true)) is not { } round || round.Id != id)
        {
            return;
        }

        var timeout = options.Times.RoundTimeout;
        var isDelayed = now.Elapsed < round.LastDelay + timeout;
        var timeoutsMax = isDelayed && !round.IsCatchingUp ? DelayedTimeoutsMax : TimeoutsMax;
        var last = round.LastDelay > round.LastStep ? round.LastDelay : round.LastStep;
        if (last + timeout is { } due && now.Elapsed < due
            && now.Elapsed < _peers[link].Began + timeoutsMax * timeout)
        {
            outbox.After(due - now.Elapsed, new Signal.RoundExpired(link, id));
        }
        else
        {
            var why = isDelayed
                ? "data is still arriving, and the next round continues the repair"
                : "the round made no progress within round-timeout";
            Abandon(link, id, why, now, outbox);
        }
    }

    /// <summary>Ends a round of ours without a result, if it still runs.</summary>
    private void Abandon(Link link, RoundId id, string why, ClockReading now, Outbox outbox)
    {
        if (_rounds.GetValueOrDefault((link, true)) is not { } round || round.Id != id)
        {
            return;
        }

        _rounds.Remove((link, true));
        _awaited.Remove((link, true));

        // It may have ended before it came to a topic: the next one goes on where this should have.
        var next = _peers[link].Resume.RemoveRange(round.ShownToEnd).SetItems(round.Next);
        Report(link, new(false, why, 0, 0) { Resume = next }, isAnswered: false, now, outbox);
    }

    /// <summary>
    /// Reports how a round of ours ended. If there was more to compare than fits a round, the next
    /// one goes on at once, and callers wait for the last.
    /// </summary>
    private void Report(
        Link link, RoundOutcome outcome, bool isAnswered, ClockReading now, Outbox outbox)
    {
        var peer = _peers[link];
        peer.Note(isAnswered);
        outcome.Count(outbox);
        var result = peer.Add(outcome, now);
        if (outcome.IsEqual && peer.HasMore)
        {
            Begin(link, now, outbox, peer.Method);
            return;
        }

        outbox.Add(new Effect.RaiseEvent(new NodeEvent.Exchanged(result)));
        if (result.IsEqual)
        {
            _partitions.Heal(peer.Did, now, outbox);
        }

        foreach (var call in _calls.ToArray())
        {
            if (call.Busy.Remove(link) && isAnswered && peer.Topics.Count > 0)
            {
                Begin(link, now, outbox, call.Method);
            }
            else if (call.Waiting.Remove(link))
            {
                call.Results.Add(result);
                FinishIfDone(call, outbox);
            }
        }
    }

    private void Drop(Signal.PeerDown down, ClockReading now, Outbox outbox)
    {
        var link = down.Link;
        var isSite = _siteLinks.Remove(link);
        _fresh.Remove(link);
        _rounds.Remove((link, false));
        _awaited.Remove((link, true));
        _awaited.Remove((link, false));
        if (!_peers.TryGetValue(link, out var peer))
        {
            return;
        }

        Abandon(link, new(peer.LastRound, true), $"connection ended: {down.Reason}", now, outbox);
        _peers.Remove(link);
        if (down.IsLeaving || isSite)
        {
            _partitions.Leave(peer.Did, outbox);
        }
        else if (!_peers.Values.Any(p => p.Did.Equals(peer.Did)))
        {
            _partitions.Lose(peer.Did, now, outbox);
        }
    }

    private void Sync(Signal.SyncAsked asked, ClockReading now, Outbox outbox)
    {
        var (id, did, method) = asked;
        var links = _peers
            .Where(p => p.Value.Topics.Count > 0 && (did is null || p.Value.Did.Equals(did)))
            .Select(p => p.Key).ToArray();
        var call = new Call(
            id, method, [.. links], [.. links.Where(link => _rounds.ContainsKey((link, true)))]);
        Array.ForEach(links, link => Begin(link, now, outbox, method));
        _calls.Add(call);
        FinishIfDone(call, outbox);
    }

    private void FinishIfDone(Call call, Outbox outbox)
    {
        if (call.Waiting.Count == 0)
        {
            _calls.Remove(call);
            outbox.Add(new Effect.SyncDone(call.Id, [.. call.Results]));
        }
    }

    /// <summary>
    /// A caller that waits for rounds with some links. With the <c>Busy</c> ones a round ran when
    /// it asked; that compares what was held before, so the caller waits for the one after it,
    /// unless the peer does not answer.
    /// </summary>
    private sealed record Call(CallId Id, string? Method, HashSet<Link> Waiting, HashSet<Link> Busy)
    {
        public List<SyncResult> Results { get; } = [];
    }
}
