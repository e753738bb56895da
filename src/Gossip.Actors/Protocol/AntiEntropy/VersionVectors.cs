namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Records what this node holds and what each peer last claimed, and derives heads to tell, digests
/// to compare and lag to show. Own holdings are recorded only after a commit, so no digest ever
/// claims what the disk does not hold.
/// </summary>
internal sealed class VersionVectors(LocalNode self, GossipOptions options) : IStateMachine
{
    /// <summary>A publisher may wait for peers outside its mesh, so they report soon.</summary>
    private static readonly TimeSpan ReportsMax = TimeSpan.FromSeconds(1);

    /// <summary>Up to this many peers, a topic's view is cheap enough to follow each round.
    /// </summary>
    private const int PromptViewPeersMax = 16;

    private readonly SortedDictionary<TopicId, TopicVersions> _topics = [];
    private readonly HashSet<TopicId> _changed = [];
    private readonly Dictionary<Link, SortedSet<TopicId>> _shared = [];

    /// <summary>Topics whose view is updated with the next report to authors.</summary>
    private readonly HashSet<TopicId> _compared = [];
    private bool _headsDue;
    private bool _authorsDue;

    /// <summary>
    /// Whether other nodes use the same store. They are no copies for retention, which then learns
    /// what the remaining peers hold of all logs.
    /// </summary>
    public bool SharesStore { get; init; }

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.TopicCarried carried:
                Carry(carried, outbox);
                ScheduleHeads(outbox);
                break;
            case Signal.Withdrawn(var topic, var log):
                Change(topic)?.Withdraw(log, now.Elapsed);
                ScheduleHeads(outbox);
                break;
            case Signal.LogsForgotten(var topic, var logs):
                ForgetLogs(topic, logs, outbox);
                break;
            case Signal.Advanced(var topic, var digest):
                Advance(topic, digest, now, outbox);
                break;
            case Signal.AllAdvanced(var topic, var digests):
                if (Change(topic)?.TryLoad(digests) == false)
                {
                    digests.Values.ToList().ForEach(digest => Advance(topic, digest, now, outbox));
                }

                ScheduleHeads(outbox);
                break;
            case Signal.AcksAwaited(var topic):
                AskForHeads(topic, outbox);
                _topics.GetValueOrDefault(topic)?.Queries.BeginAsking(outbox);
                break;
            case Signal.ErasuresChanged(var topic, var root):
                _topics.GetValueOrDefault(topic)?.Erasures = root;
                break;
            case Signal.MeshChanged(var topic, var outside):
                _topics.GetValueOrDefault(topic)?.Outside = outside;
                break;
            case Signal.HeadsDue { IsForAuthors: true }:
                _authorsDue = false;
                _topics.Values.ToList()
                    .ForEach(topic => Tell(topic, topic.NewsForAuthors(), outbox));
                ShowCompared(outbox);
                break;
            case Signal.HeadsDue:
                TellHeads(now, outbox);
                break;
            case Signal.Subscribed(var link, var did, var topic, true) subscribed:
                _shared.TryAdd(link, []);
                _shared[link].Add(topic);
                Change(topic)?.Note(link, did, subscribed.IsOutbound, subscribed.IsBasic);
                if (_topics.TryGetValue(topic, out var shared))
                {
                    var peer = shared.Peers[link];
                    peer.KeepsLess = subscribed.KeepsLess;
                    peer.HasNoDisk = subscribed.HasNoDisk;
                    peer.IsMember = subscribed.IsMember;
                    if (SharesStore && subscribed.Service is { } service)
                    {
                        peer.Service = service;
                        (shared.Services ??= new()).Meet(service);
                    }

                    UpdateDiskRequirement(shared, outbox);
                    TellHeld(link, shared, outbox);
                }

                ScheduleHeads(outbox);
                break;
            case Signal.Subscribed(var link, _, var topic, false):
                Forget(link, topic, outbox);
                ScheduleHeads(outbox);
                break;
            case Signal.PeerDown(var link, _):
                SharedOn(link).ToList().ForEach(topic => Forget(link, topic.Id, outbox));
                _shared.Remove(link);
                ScheduleHeads(outbox);
                break;
            case Signal.Received(var link, _, GossipMessage.Heads heads, var bytes):
                Hear(link, heads, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.TakeSnapshot(var link, var round) asked:
                // The other topics only let a round report that it left one out. A hub has too
                // many of them to visit in the rounds of every site.
                var snapshots = (options.HasGuests ? SharedOn(link) : _topics.Values)
                    .Select(topic => topic.SnapshotFor(link, asked.IsKeyed, now.Elapsed));
                outbox.Tell(new Signal.SnapshotTaken(link, round, [.. snapshots]));
                break;
            case Signal.ListHolders(var topic, var call, var dot):
                _topics.GetValueOrDefault(topic)?.Queries.AskAbout(dot, now.Elapsed, outbox);
                outbox.Add(new Effect.ShowHolders(
                    call, [.. _topics.GetValueOrDefault(topic)?.HoldersOf(dot) ?? []]));
                break;
            case Signal.FindSoleCopies asked:
                outbox.Add(new Effect.ShowSoleCopies(
                    asked.Call, SoleCopies.Of(_topics.GetValueOrDefault(asked.Topic), asked)));
                break;
            case Signal.PeerCompared compared:
                Learn(compared, now, outbox);
                ScheduleHeads(outbox);
                break;
            case Signal.ResendState:
                _topics.Values.ToList().ForEach(topic => topic.OwnCopies.Tell(outbox));
                break;
            case Signal.Started or Signal.Stopping or Signal.PeerUp:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    /// <summary>
    /// Adds a topic, or drops the peers that may not read it any more. Its replica may be new, and
    /// with it the mesh.
    /// </summary>
    private void Carry(Signal.TopicCarried carried, Outbox outbox)
    {
        var (id, name) = carried;
        _topics.TryAdd(id, new(id, name, self.Did));
        _topics[id].Outside = [];
        _topics[id].HasUnconfirmed = carried.HasUnconfirmed;
        _topics[id].Custodians = carried.Custodians;
        _topics[id].AdoptLogsOf(carried.FormerKeys);
        _topics[id].OwnCopies.AreAwaited =
            !SharesStore && carried.Limits?.Sparing.IsBounded == true;
        foreach (var (link, _) in Change(id)!.Peers
            .Where(p => !carried.Readers.Allow(p.Value.Did)).ToArray())
        {
            Forget(link, id, outbox);
        }

        if (carried.IsLeft)
        {
            _topics.Remove(id);
            _changed.Remove(id);
            outbox.Add(new Effect.Show(new TopicVersions(id, name, self.Did).TakeView()!));
        }
    }

    private void Advance(TopicId id, LogDigest digest, ClockReading now, Outbox outbox)
    {
        if (Change(id) is not { } topic)
        {
            return;
        }

        topic.Advance(digest, now.Elapsed);
        ScheduleHeads(outbox);
        foreach (var (link, peer) in topic.Peers)
        {
            if (peer.OwnHeads?.AreAwaited(now.Elapsed) == true && peer.Wrote(digest))
            {
                outbox.Send(link, new GossipMessage.Heads(id, [digest]));
            }

            if (peer.TryApplyDeferredClaim(digest.Log))
            {
                TellHeld(link, topic, outbox);
            }
        }
    }

    /// <summary>Tells the peers in the mesh that a publish waits for their heads.</summary>
    private void AskForHeads(TopicId id, Outbox outbox)
    {
        foreach (var (link, peer) in _topics.GetValueOrDefault(id)?.Peers ?? [])
        {
            if (peer is { IsBasic: false, IsOutside: false })
            {
                outbox.Send(link, new GossipMessage.Heads(id, []) { AwaitsHeads = true });
            }
        }
    }

    /// <summary>Schedules one update for all changes, to peers and to the status view.</summary>
    private void ScheduleHeads(Outbox outbox)
    {
        if (!_headsDue)
        {
            _headsDue = true;
            outbox.After(options.Times.HeadsInterval, new Signal.HeadsDue());
        }
    }

    private void TellHeads(ClockReading now, Outbox outbox)
    {
        _headsDue = false;
        TopicVersions[] topics = [.. _changed.Select(id => _topics[id])];
        Array.Sort(topics, (one, other) => one.Id.CompareTo(other.Id));
        _changed.Clear();
        foreach (var topic in topics)
        {
            // A round marks every topic as changed, although most have only a new view.
            if (topic.HasNews)
            {
                Tell(topic, options.Push ? topic.News(options.Mesh, now.Elapsed) : [], outbox);
                ScheduleRest(topic, outbox);
            }

            topic.OwnCopies.TellNews(outbox);
            if (topic.TakeView() is { } view)
            {
                outbox.Add(new Effect.Show(view));
            }
        }
    }

    private static void Tell(
        TopicVersions topic, IEnumerable<KeyValuePair<Link, LogDigest[]>> news, Outbox outbox)
    {
        foreach (var (link, rows) in news)
        {
            foreach (var part in MessageCodec.Split(rows, digest => digest.SizeMax))
            {
                outbox.Send(link, new GossipMessage.Heads(topic.Id, part));
            }
        }
    }

    /// <summary>
    /// Schedules what peers are told later. Authors outside the mesh hear as often as rounds begin,
    /// or each second: there may be thousands of nodes that could tell them.
    /// </summary>
    private void ScheduleRest(TopicVersions topic, Outbox outbox)
    {
        var (peers, authors) = topic.PassNews();
        if (peers)
        {
            _changed.Add(topic.Id);
            ScheduleHeads(outbox);
        }

        if (authors && options.Push)
        {
            ScheduleReports(outbox);
        }
    }

    private void ScheduleReports(Outbox outbox)
    {
        if (!_authorsDue)
        {
            _authorsDue = true;
            outbox.After(
                options.Times.RoundInterval < ReportsMax ? options.Times.RoundInterval : ReportsMax,
                new Signal.HeadsDue { IsForAuthors = true });
        }
    }

    private void Hear(Link link, GossipMessage.Heads heads, ClockReading now, Outbox outbox)
    {
        if (Change(heads.Topic) is { } topic && topic.Peers.TryGetValue(link, out var peer))
        {
            if (heads.AwaitsHeads)
            {
                Tell(topic, [new(link, topic.Await(peer, options.Mesh, now.Elapsed))], outbox);
            }

            if (heads.IsQuery)
            {
                topic.Queries.Answer(link, heads, outbox);
            }

            peer.Claim(heads.Rows);
            TellHeld(link, topic, outbox);
            if (topic.OwnCopies.AreAwaited)
            {
                ScheduleHeads(outbox);
            }

            var lacking = topic.Differing(heads.Rows).RemoveAll(peer.TryDeferClaim);
            if (!lacking.IsEmpty)
            {
                outbox.Tell(new Signal.DigestsReceived(link, heads.Topic, null, lacking));
            }
        }
    }

    /// <summary>Records what a round has found the peer to hold.</summary>
    private void Learn(Signal.PeerCompared compared, ClockReading now, Outbox outbox)
    {
        foreach (var (id, digests) in compared.Topics)
        {
            if (MarkCompared(id, outbox) is { } topic
                && topic.Peers.TryGetValue(compared.Link, out var peer))
            {
                peer.Learn(digests, compared.IsEqual ? now.UnixMilliseconds : null);
                peer.ReviewFloors(now.Elapsed);
                TellHeld(compared.Link, topic, outbox);
                topic.OwnCopies.TellNews(outbox);
                topic.Queries.AskAboutOwnLogs(compared.Link, outbox);
                if (compared.IsEqual && KeepsEntriesFor(peer, topic))
                {
                    outbox.Tell(new Signal.HeldByCustodian(
                        id, [.. digests.Select(row => new Dot(row.Log, row.Holdings.Head))]));
                }

                if (compared.IsEqual && peer.CountsAsCopy && compared.IsOutsideSharedStore)
                {
                    var heads = digests.Select(row => new Dot(row.Log, row.Holdings.Head));
                    outbox.Tell(new Signal.HeldByPeers(id, [.. heads]));
                }

                if (compared.IsEqual && topic.HasUnconfirmed)
                {
                    outbox.Tell(new Signal.FoundEqual(id, digests));
                }
                else if (!compared.IsEqual)
                {
                    peer.Backlog.NoteShown(digests, now.Elapsed);
                }
            }
        }

        foreach (var id in compared.Fetched)
        {
            MarkCompared(id, outbox)?.Peers.GetValueOrDefault(compared.Link)
                ?.Backlog.NoteFetched(compared.AsOf);
        }
    }

    /// <summary>
    /// Finds a topic that a round has compared. A view lists all peers, so a new one after the
    /// round of each site would cost a hub the square of their number.
    /// </summary>
    private TopicVersions? MarkCompared(TopicId id, Outbox outbox)
    {
        if (!options.HasGuests
            || _topics.GetValueOrDefault(id) is not { Peers.Count: > PromptViewPeersMax } topic)
        {
            return Change(id);
        }

        _compared.Add(id);
        ScheduleReports(outbox);
        return topic;
    }

    private void ShowCompared(Outbox outbox)
    {
        if (_compared.Count > 0)
        {
            _changed.UnionWith(_compared.Where(_topics.ContainsKey));
            _compared.Clear();
            ScheduleHeads(outbox);
        }
    }

    private IEnumerable<TopicVersions> SharedOn(Link link) =>
        (_shared.GetValueOrDefault(link) ?? []).Select(_topics.GetValueOrDefault)
            .OfType<TopicVersions>();

    private bool KeepsEntriesFor(PeerVersions peer, TopicVersions topic) =>
        options.Retention.KeepUnsent && peer.CountsAsCopy
        && topic.Custodians.Allow(peer.Did) && !topic.Custodians.Allow(self.Did);

    /// <summary>
    /// A copy of a durable topic must be on a disk, unless neither this node nor a member offers
    /// one, as in a test. A stranger has no say, because it could block all acknowledgements.
    /// </summary>
    private void UpdateDiskRequirement(TopicVersions topic, Outbox outbox)
    {
        var isDiskAvailable = !self.HasNoDisk || topic.Peers.Values.Any(
            peer => peer is { IsMember: true, HasNoDisk: false, KeepsLess: false });
        var requiresDisk = isDiskAvailable && !topic.Name.IsInMemory;
        if (topic.RequiresDisk != requiresDisk)
        {
            topic.RequiresDisk = requiresDisk;
            topic.Peers.Keys.ToList().ForEach(link => TellHeld(link, topic, outbox));
        }
    }

    /// <summary>Reports how far the peer holds our logs, for publishers that wait for it.</summary>
    private static void TellHeld(Link link, TopicVersions topic, Outbox outbox)
    {
        var peer = topic.Peers[link];
        foreach (var (log, head) in peer.TakeHeld())
        {
            Invariant.Holds(
                head == 0 || peer.CountsAsCopy, $"{peer.Did} acknowledges {log} but is no copy");
            topic.OwnCopies.Record(log, peer.FirstReleasedOf(log), head, topic.FloorOf(log));
            outbox.Add(new Effect.ReportPeerHolds(topic.Id, log, link, peer.Did, head)
            {
                First = peer.FirstCountedOf(log),
            });
        }
    }

    private void ForgetLogs(TopicId id, IEnumerable<LogId> logs, Outbox outbox)
    {
        if (_topics.TryGetValue(id, out var topic))
        {
            logs.ToList().ForEach(topic.Forget);
            topic.Peers.Keys.ToList().ForEach(link => TellHeld(link, topic, outbox));
        }
    }

    private void Forget(Link link, TopicId id, Outbox outbox)
    {
        _shared.GetValueOrDefault(link)?.Remove(id);
        if (_topics.GetValueOrDefault(id) is { } topic
            && topic.Peers.TryGetValue(link, out var peer))
        {
            if (peer.Service is { } service)
            {
                topic.Services?.Remember(service, peer, topic.Rows.Keys);
            }

            peer.ForgetAll();
            TellHeld(link, topic, outbox);
            topic.Peers.Remove(link);
            UpdateDiskRequirement(topic, outbox);
            _changed.Add(id);
        }
    }

    /// <summary>Finds a topic and marks it as changed: only those are visited when heads are told.
    /// </summary>
    private TopicVersions? Change(TopicId id)
    {
        if (_topics.TryGetValue(id, out var topic))
        {
            _changed.Add(id);
        }

        return topic;
    }
}
