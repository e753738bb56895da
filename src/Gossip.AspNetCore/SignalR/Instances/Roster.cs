using Gossip.Actors.Packages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>Knows the nodes on which a connection can be. Thread-safe.</summary>
internal sealed class Roster(InstanceContext context)
{
    /// <summary>How long an instance that cannot be reached may still have clients.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private Dictionary<string, TimeSpan> _peersSince = [];
    private string[] _running = [];
    private long[] _unconfirmedRuns = [];
    private HashSet<long> _endedRuns = [];
    private volatile long[] _runsWithClients = [];
    private volatile bool _hasLost;
    private volatile bool _hasCaughtUp;
    private volatile bool _hasStartedCutOff;
    private volatile bool _hasMetAny;

    /// <summary>False while the node is still looking for its members after its start.</summary>
    public bool HasCaughtUp => _hasCaughtUp;

    /// <summary>Whether an instance that may still have clients cannot be asked.</summary>
    public bool HasLost => _hasLost;

    /// <summary>The runs that this instance has met, and that may still have clients.</summary>
    public long[] RunsWithClients => _runsWithClients;

    /// <summary>Whether an instance may have been out of reach ever since this one started.
    /// </summary>
    public bool MayLackInstances => context.Now < Memory
        && (!_hasCaughtUp || (_hasStartedCutOff && !_hasMetAny) || HasUnreachedAddress());

    public void EndCatchUp(bool hasReachedMembers)
    {
        _hasStartedCutOff = !hasReachedMembers;
        _hasCaughtUp = true;
    }

    public void Update(IReadOnlyCollection<Sender> senders)
    {
        using var scope = _gate.EnterScope();
        _running = [.. senders.Where(s => s.State == SenderState.Running).Select(s => s.Node)];
        _hasLost = senders.Any(sender => sender.State == SenderState.Lost);
        _hasMetAny |= _running.Length > 0;
        _runsWithClients =
        [
            .. senders.Where(s => s.State is SenderState.Running or SenderState.Lost)
                .Select(s => s.Run),
        ];
        _endedRuns =
        [
            .. senders.Where(s => s.State == SenderState.Ended || s.HasSaidGoodbye)
                .Select(s => s.Run),
        ];

        // A node has one instance at a time, so its other runs have ended.
        _unconfirmedRuns =
        [
            .. from node in senders.GroupBy(sender => sender.Node)
               where node.Key != $"{context.Node.Did}"
               where node.All(s => s is { State: SenderState.Unconfirmed, HasSaidGoodbye: false })
               from sender in node
               select sender.Run,
        ];
    }

    /// <summary>Returns the runs that may have clients, whether or not they can be asked.</summary>
    /// <param name="reported">The runs that other instances have met.</param>
    public long[] FindPossibleRuns(IEnumerable<long> reported)
    {
        using var scope = _gate.EnterScope();
        return [.. reported.Union(_unconfirmedRuns).Except(_endedRuns.Append(context.Run))];
    }

    /// <summary>
    /// Returns the nodes that run an instance, and those that have only just begun to share the
    /// topic, because their first message may still be on its way.
    /// </summary>
    public string[] FindNodesToAsk()
    {
        var peers = context.Node.ConnectedPeersOf(context.Topic).Distinct();
        using var scope = _gate.EnterScope();
        var now = context.Now;
        _peersSince = peers.ToDictionary(p => p, peer => _peersSince.GetValueOrDefault(peer, now));
        var recent = _peersSince.Where(peer => now - peer.Value < context.AnswerTime);
        return [.. _running.Union(recent.Select(peer => peer.Key))];
    }

    private bool HasUnreachedAddress() => NodePeers.CanBeMembers(context.Node)
        && NodePeers.ListBootstrap(context.Node)
            .GroupBy(peer => peer.Address).Any(address => address.All(peer => peer.Successes == 0));
}
