namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// The last step of a round in one topic: if the peer showed other erasures than this node has, the
/// round waits until they are fetched. Also answers the peers that do the same.
/// </summary>
internal sealed class ErasureSync(
    TopicState topic, EntryValidator rules, GossipOptions options, RepeatedRequests requests)
{
    private readonly SortedDictionary<Link, PeerState> _peers = [];
    private readonly ErasedHeaderSearch _headers = new(topic, rules, requests);
    private readonly PayloadRecovery _payloads = new(topic, rules, requests);
    private long _requests;

    /// <summary>Whether the message is for <see cref="Take"/>.</summary>
    public static bool Takes(GossipMessage message) => message
        is GossipMessage.ErasureRequest or GossipMessage.ErasureResponse
        or GossipMessage.PullResponse
        {
            Request: ErasedHeaderSearch.Request or PayloadRecovery.Request,
        };

    /// <summary>Takes any signal of the topic.</summary>
    public void Hear(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Subscribed(var link, _, _, true):
                _headers.Start(link, outbox);
                _payloads.Start(link, outbox);
                break;
            case Signal.Subscribed(var link, _, _, false):
                Drop(link);
                break;
            case Signal.PeerDown(var link, _):
                Drop(link);
                break;
            case Signal.DigestsReceived(var link, _, { } round, _) shown:
                Note(link, round, shown.Erasures);
                break;
            case Signal.Received(_, _, GossipMessage.Announcement pushed, _)
                when !topic.Erasures.Tallies.IsEmpty:
                _payloads.TakePushed(pushed.Entries);
                break;
            case Signal.ErasuresLoaded { Request: PayloadRecovery.Request } loaded:
                _payloads.Take(loaded, outbox);
                break;
            case Signal.ErasuresLoaded loaded:
                _peers.GetValueOrDefault(loaded.Link)?.Pull?.Take(loaded, now, outbox);
                break;
            case Signal.ErasurePageRead(var link, var page) when _peers.ContainsKey(link):
                _peers[link].IsServed = false;
                outbox.Send(link, page);
                break;
            case Signal.PullDue:
                _peers.Values.ToList().ForEach(peer => peer.Pull?.Retry(now, outbox));
                break;
        }
    }

    /// <summary>Takes a message from a peer that carries the topic.</summary>
    public void Take(Link link, GossipMessage message, ClockReading now, Outbox outbox)
    {
        switch (message)
        {
            case GossipMessage.ErasureRequest request:
                Serve(link, request, outbox);
                break;
            case GossipMessage.ErasureResponse response:
                _peers.GetValueOrDefault(link)?.Pull?.Take(response, now, outbox);
                break;
            case GossipMessage.PullResponse { Request: PayloadRecovery.Request } response:
                _payloads.Take(link, response.Entries, outbox);
                break;
            case GossipMessage.PullResponse response:
                _headers.Take(link, response.Headers, outbox);
                break;
        }
    }

    /// <summary>Called while a slow link delays the answer to an erasure request.</summary>
    public void Delay(Link link, ClockReading now, Outbox outbox) =>
        _peers.GetValueOrDefault(link)?.Pull?.Delay(now, outbox);

    /// <summary>Called when all entries that the peer showed in a round are held.</summary>
    public void Finish(Link link, RoundId round, Outbox outbox)
    {
        if (_peers.GetValueOrDefault(link)?.Rounds.Find(r => r.Id == round) is { } waiting)
        {
            waiting.HasEntries = true;
        }
        else
        {
            outbox.Tell(new Signal.CaughtUp(link, topic.Id, round));
        }
    }

    /// <summary>Called when a commit is durable.</summary>
    public void Resume(PendingCommit stored, ClockReading now, Outbox outbox)
    {
        _payloads.Resume(stored, outbox);
        if (_peers.Count == 0)
        {
            return;
        }

        foreach (var peer in _peers.Values)
        {
            peer.Pull?.Resume(stored, now, outbox);
        }
    }

    /// <summary>Ends the rounds that have all erasures, and starts a pull for the others.</summary>
    public void Advance(ClockReading now, Outbox outbox)
    {
        requests.Advance(now, outbox);
        if (_peers.Count == 0)
        {
            return;
        }

        foreach (var (link, peer) in _peers.ToArray())
        {
            Advance(link, peer, now, outbox);
            if (peer is { Pull: null, IsServed: false, Rounds: [] })
            {
                _peers.Remove(link);
            }
        }
    }

    private void Advance(Link link, PeerState peer, ClockReading now, Outbox outbox)
    {
        if (peer.Pull is { HasFailed: true })
        {
            // These rounds time out: they must not report that both nodes are equal.
            peer.Rounds.RemoveAll(round => round.IsPulled);
            peer.Pull = null;
        }

        var isComplete = peer.Pull is { IsComplete: true };
        foreach (var round in peer.Rounds.FindAll(round => round.HasEntries
            && (round.Root == topic.Erasures.Tallies.Root || (round.IsPulled && isComplete))))
        {
            peer.Rounds.Remove(round);
            outbox.Tell(new Signal.CaughtUp(link, topic.Id, round.Id));
        }

        peer.Pull = isComplete ? null : peer.Pull;
        if (peer.Pull is null && peer.Rounds.Exists(round => round.HasEntries))
        {
            // A pull that began earlier may have passed a log before the peer erased in it.
            peer.Rounds.ForEach(round => round.IsPulled = round.HasEntries);
            peer.Pull = new(topic, rules, link, options.Times.PullTimeout, () => ++_requests);
            peer.Pull.Start(now, outbox);
        }
    }

    private void Note(Link link, RoundId round, UInt128 root)
    {
        _peers.GetValueOrDefault(link)?.Rounds.RemoveAll(r => r.Id.IsOurs == round.IsOurs);
        if (root != 0 && root != topic.Erasures.Tallies.Root)
        {
            StateOf(link).Rounds.Add(new(round, root));
        }
    }

    private void Serve(Link link, GossipMessage.ErasureRequest request, Outbox outbox)
    {
        var tallies = topic.Erasures.Tallies;
        if (request.Ranges.IsEmpty)
        {
            ErasedLog[] logs =
            [
                .. tallies.Logs.SkipWhile(listed => listed.Log.CompareTo(request.Log) <= 0)
                    .Take(WireLimits.ErasedLogsMax),
            ];
            outbox.Send(link, new GossipMessage.ErasureResponse(
                topic.Id, request.Request, [.. logs], [],
                logs.Length == WireLimits.ErasedLogsMax ? 1 : 0));
        }
        else if (!StateOf(link).IsServed)
        {
            // One read at a time for each peer: one that asks faster has to ask again.
            _peers[link].IsServed = true;
            outbox.Add(new Effect.ReadErasurePage(
                link, request, topic.EndOf(request.Log!), tallies.SignersOf(request.Log!)));
        }
    }

    private PeerState StateOf(Link link) =>
        _peers.TryGetValue(link, out var peer) ? peer : _peers[link] = new();

    private void Drop(Link link)
    {
        _peers.Remove(link);
        _headers.Stop(link);
        _payloads.Stop(link);
    }

    private sealed class PeerState
    {
        /// <summary>At most the round that this node began, and the one that the peer began.
        /// </summary>
        public List<WaitingRound> Rounds { get; } = [];

        public ErasurePull? Pull { get; set; }

        public bool IsServed { get; set; }
    }

    /// <summary>A round in which the peer showed this root of its erasures.</summary>
    private sealed record WaitingRound(RoundId Id, UInt128 Root)
    {
        public bool HasEntries { get; set; }

        public bool IsPulled { get; set; }
    }
}
