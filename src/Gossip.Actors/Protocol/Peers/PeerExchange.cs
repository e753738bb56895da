using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Learns of peers by asking known ones whom they know: each new peer at once, then one after the
/// other, every second until none of them has news, and seldom after that. <see cref="PeerBook"/>
/// decides whom of them to dial. Source: iterative peer discovery, as in Malachite; the cursor and
/// the slow refresh, which it lacks, find more than 100 peers, and those that come later.
/// </summary>
internal sealed class PeerExchange(
    LocalNode self,
    ISigner signer,
    GossipOptions options,
    Random random,
    ImmutableArray<PeerRecord> saved) : IStateMachine
{
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(1);

    private readonly KnownPeers _known = new(self, signer, options.Discovery);

    /// <summary>Links with peers that answer.</summary>
    private readonly SortedDictionary<Link, Did> _links = [];

    /// <summary>Kept of peers that left, too: when they are back, they tell only what is new.
    /// </summary>
    private readonly SortedDictionary<Did, PeerCursor> _cursors = [];

    private TimeSpan _interval = IntervalMin;

    /// <summary>Peers asked since the last news.</summary>
    private int _quiet;
    private long _toldVersion;
    private long _savedVersion;

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                saved.ToList().ForEach(r => _known.Learn(r, r.Did, now, outbox));
                _known.Renew(now);
                AskLater(outbox);
                break;
            case Signal.PeerUp(var link, var peer):
                Meet(link, peer, now, outbox);
                break;
            case Signal.PeerDown(var link, _):
                _links.Remove(link);
                break;
            case Signal.Received(var link, _, GossipMessage.PeersRequest request, var bytes):
                outbox.Send(link, _known.Page(request));
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Received(
                var link, var from, GossipMessage.PeersResponse response, var bytes):
                Hear(link, from, response, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.PeerUnreachable(var record):
                _known.SetAside(record, now);
                break;
            case Signal.PeerForgotten(var did) { KeepsAddress: false }
                when _known.Has(did) && !_links.ContainsValue(did):
                _known.Remove(did);
                Save(outbox); // Otherwise a restart in the next minute would bring it back.
                break;
            case Signal.PeerExchangeDue:
                Refresh(now, outbox);
                break;
            case Signal.ResendState:
                _toldVersion = 0;
                break;
            case Signal.PeerForgotten or Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }

        if (_toldVersion != _known.Version)
        {
            _toldVersion = _known.Version;
            outbox.Tell(new Signal.PeersKnown(_known.Dialable(now)));
            outbox.Add(new Effect.Show(new StatusView.KnownPeers([.. _known.Reachable])));
        }
    }

    private void Meet(Link link, Peer peer, ClockReading now, Outbox outbox)
    {
        if (_links.Count == 0)
        {
            _known.Retry(); // This node was cut off, not the others.
        }

        _known.Reach(peer.Did, now);
        if (peer.ExchangesPeers && _links.TryAdd(link, peer.Did))
        {
            _cursors.TryAdd(peer.Did, new());
            outbox.Send(link, _cursors[peer.Did].Begin(now.Elapsed));
        }
    }

    private void Hear(
        Link link, Did from, GossipMessage.PeersResponse response, ClockReading now, Outbox outbox)
    {
        if (!_cursors.TryGetValue(from, out var cursor) || !cursor.Expects(response))
        {
            // Too late, or never asked: only what was asked for is worth checking signatures.
            return;
        }

        var isNews = false;
        foreach (var record in response.Peers)
        {
            isNews |= _known.Learn(record, from, now, outbox);
        }

        _quiet = isNews ? 0 : _quiet;
        if (cursor.Follow(response, isNews) is { } next)
        {
            outbox.Send(link, next);
        }
    }

    /// <summary>
    /// Asks the peer that was not asked for longest. Saves what is known once there is no news.
    /// </summary>
    private void Refresh(ClockReading now, Outbox outbox)
    {
        _known.RemoveExpired(now);
        _cursors.Keys.Except(_links.Values).Where(did => !_known.Has(did)).ToList()
            .ForEach(did => _cursors.Remove(did));
        _known.Renew(now);
        if (_quiet > 0 && _savedVersion != _known.Version)
        {
            Save(outbox);
        }

        if (_links.Count > 0)
        {
            var (link, did) = _links.MinBy(l => _cursors[l.Value].AskedAt);
            outbox.Send(link, _cursors[did].Begin(now.Elapsed));
        }

        // The time of some that were set aside may be over.
        _toldVersion = 0;
        var max = options.Discovery.Interval;
        _interval = _quiet++ < _links.Count ? IntervalMin : Backoff.Next(_interval, max);
        AskLater(outbox);
    }

    private void Save(Outbox outbox)
    {
        _savedVersion = _known.Version;
        outbox.Add(new Effect.SavePeers([.. _known.All]));
    }

    /// <summary>With jitter: nodes that start together do not ask in step.</summary>
    private void AskLater(Outbox outbox) => outbox.After(
        _interval * (0.75 + random.NextDouble() / 2), new Signal.PeerExchangeDue());
}
