using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Simulation;

/// <summary>
/// What came out of one node, over all its restarts: answers, counters, views, credit.
/// </summary>
internal sealed class NodeRecord
{
    private readonly Dictionary<Counter, long> _tallies = [];
    private readonly Dictionary<RefusalCode, long> _refusals = [];
    private readonly Dictionary<Link, (long Received, long Returned)> _credit = [];

    public Dictionary<CallId, ImmutableArray<Receipt>> Receipts { get; } = [];

    /// <summary>Changes of policy: one that writes two entries is acknowledged for each.</summary>
    public HashSet<CallId> PolicyCalls { get; } = [];

    /// <summary>Publishes that were told that they failed; some may be durable yet.</summary>
    public HashSet<CallId> Failed { get; } = [];

    public Dictionary<CallId, ImmutableArray<SyncResult>> Syncs { get; } = [];

    public Dictionary<TopicId, StatusView.Topic> Topics { get; } = [];

    public Dictionary<TopicId, StatusView.Delivery> Deliveries { get; } = [];

    public Dictionary<TopicId, PolicyView> Policies { get; } = [];

    /// <summary>The error code of each call that was declined.</summary>
    public Dictionary<CallId, string> Declined { get; } = [];

    /// <summary>Where logs are closed, as the store knows.</summary>
    public Dictionary<(TopicId Topic, LogId Log), long> Closed { get; } = [];

    public StatusView.Peers Peers { get; private set; } = new([]);

    /// <summary>Peers whose addresses are known, the node itself included.</summary>
    public ImmutableArray<PeerRecord> KnownPeers { get; private set; } = [];

    /// <summary>How often it was told whom others know.</summary>
    public int PeersResponses { get; private set; }

    /// <summary>What is left of them after a restart.</summary>
    public ImmutableArray<PeerRecord> SavedPeers { get; private set; } = [];

    /// <summary>The links whose peers carry a topic of ours.</summary>
    public HashSet<Link> Subscribers { get; } = [];

    public List<string> Refusals { get; } = [];

    /// <summary>Bytes received and not given back, over all links that are open.</summary>
    public long CreditOut => _credit.Values.Sum(c => c.Received - c.Returned);

    public long this[Counter counter] => _tallies.GetValueOrDefault(counter);

    public long this[RefusalCode code] => _refusals.GetValueOrDefault(code);

    /// <summary>The highest score that this node ever gave anybody.</summary>
    public double ScoreMax { get; private set; }

    public void Receive(Link link, int bytes)
    {
        var (received, returned) = _credit.GetValueOrDefault(link);
        _credit[link] = (received + bytes, returned);
    }

    public void Forget(Link link) => _credit.Remove(link);

    public void ForgetLinks()
    {
        _credit.Clear();
        Subscribers.Clear();
    }

    public void Note(Effect effect)
    {
        switch (effect)
        {
            case Effect.Acknowledge(var call, var receipts) when PolicyCalls.Contains(call):
                Receipts[call] = Receipts.GetValueOrDefault(call, []).AddRange(receipts);
                break;
            case Effect.Acknowledge(var call, var receipts) when call != CallId.None:
                Receipts.Add(call, receipts);
                break;
            case Effect.Decline(var call, var code, _):
                Declined[call] = code;
                break;
            case Effect.Show(StatusView.Policy(var topic, var policy)):
                Policies[topic] = policy;
                break;
            case Effect.SyncDone(var call, var results):
                Syncs.Add(call, results);
                break;
            case Effect.Tell(Signal.Subscribed(var link, _, _, true)):
                Subscribers.Add(link);
                break;
            case Effect.Tell(Signal.PeerDown(var link, _)):
                Subscribers.Remove(link);
                break;
            case Effect.Count(var counter, var amount):
                _tallies[counter] = this[counter] + amount;
                break;
            case Effect.Refuse(var code, var detail):
                _refusals[code] = this[code] + 1;
                Refusals.Add($"{code}: {detail}");
                break;
            case Effect.Show(StatusView.Topic view):
                Topics[view.Id] = view;
                break;
            case Effect.Show(StatusView.Delivery view):
                Deliveries[view.Id] = view;
                break;
            case Effect.Show(StatusView.OfPeer view):
                ScoreMax = Math.Max(ScoreMax, view.Reputation.Score);
                break;
            case Effect.Show(StatusView.KnownPeers(var known)):
                KnownPeers = known;
                break;
            case Effect.Tell(Signal.Received(_, _, GossipMessage.PeersResponse, _)):
                PeersResponses++;
                break;
            case Effect.SavePeers(var saved):
                SavedPeers = saved;
                break;
            case Effect.Show(StatusView.Peers view):
                Peers = view;
                break;
        }
    }

    public void Return(Link link, long bytes)
    {
        if (_credit.TryGetValue(link, out var credit))
        {
            Broken.Unless(
                credit.Returned + bytes <= credit.Received,
                $"{link} was given back more than was received");
            _credit[link] = (credit.Received, credit.Returned + bytes);
        }
    }
}
