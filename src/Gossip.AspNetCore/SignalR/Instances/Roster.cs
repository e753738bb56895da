using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>Knows the nodes on which a connection can be. Thread-safe.</summary>
internal sealed class Roster(InstanceContext context)
{
    /// <summary>How long an instance that cannot be reached may still have clients.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>An instance behind a relay has no connection whose end would show.</summary>
    private const int MissedHeartbeatsMax = 3;

    private readonly TaskCompletionSource _caughtUp =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Lock _gate = new();
    private readonly long _startedAt = Clocks.Default.GetTimestamp();
    private volatile Sender[] _senders = [];
    private Dictionary<string, TimeSpan> _peersSince = [];
    private volatile string[] _running = [];
    private long[] _unconfirmedRuns = [];
    private HashSet<long> _endedRuns = [];
    private volatile long[] _runsWithClients = [];
    private volatile bool _hasLost;
    private volatile bool _hasStartedCutOff;
    private volatile bool _hasMetAny;

    /// <summary>False while the node is still looking for its members after its start.</summary>
    public bool HasCaughtUp => CaughtUp.IsCompleted;

    public Task CaughtUp => _caughtUp.Task;

    /// <summary>Whether the node has never had a peer, and has no way to find one.</summary>
    public bool IsAlone => !NodePeers.AreExpected(context.Node);

    /// <summary>
    /// Whether it seems alone, but may have replaced a node that others dial. A test's clock may
    /// stand still, so this wait is measured in real time.
    /// </summary>
    public bool AwaitsDials =>
        Clocks.Default.GetElapsedTime(_startedAt) < NodePeers.RedialWait(context.Node) && IsAlone;

    public bool HasMetAny => _hasMetAny;

    /// <summary>Whether it has reached neither a member at its start nor an instance since.
    /// </summary>
    public bool IsCutOffSinceStart => _hasStartedCutOff && !_hasMetAny;

    /// <summary>The nodes whose instances have neither ended nor been given up.</summary>
    public string[] RunningNodes => _running;

    /// <summary>Whether an instance that may still have clients cannot be asked.</summary>
    public bool HasLost => _hasLost;

    /// <summary>The runs that this instance has met, and that may still have clients.</summary>
    public long[] RunsWithClients => _runsWithClients;

    /// <summary>Whether an instance may have been out of reach ever since this one started.
    /// </summary>
    public bool MayLackInstances => context.Now < Memory
        && (!HasCaughtUp || IsCutOffSinceStart || HasUnreachedAddress()
            || NodePeers.IncludeUnmetSeat(context.Node));

    public void EndCatchUp(bool hasReachedMembers)
    {
        _hasStartedCutOff = !hasReachedMembers;
        _caughtUp.TrySetResult();
    }

    public void Update(IReadOnlyCollection<Sender> senders)
    {
        using var scope = _gate.EnterScope();
        _senders = [.. senders];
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
        using var scope = _gate.EnterScope();
        RefreshPeers();
        return [.. _running.Union(ListRecentPeers())];
    }

    /// <summary>
    /// Returns the nodes from which an answer can be expected soon. Nobody waits for the others,
    /// so that an instance keeps serving its own clients in a partition.
    /// </summary>
    public string[] FindListeningNodes()
    {
        using var scope = _gate.EnterScope();
        RefreshPeers();
        var unheard = ListRecentPeers().Except(_senders.Select(sender => sender.Node));
        return [.. _senders.Where(IsListening).Select(sender => sender.Node).Union(unheard)];
    }

    public long[] FindListeningRuns()
    {
        using var scope = _gate.EnterScope();
        RefreshPeers();
        var running = _senders.Where(sender => sender.State == SenderState.Running);
        return [.. running.Where(IsListening).Select(sender => sender.Run)];
    }

    public bool HasMet(long run) => run == context.Run || _senders.Any(sender =>
        sender.Run == run && (sender.State != SenderState.Unconfirmed || sender.HasSaidGoodbye));

    private bool IsListening(Sender sender)
    {
        var silence = context.Now - sender.HeardAt;
        if (_peersSince.ContainsKey(sender.Node))
        {
            return silence < context.AnswerTime && sender is { State: SenderState.Running }
                or { State: SenderState.Unconfirmed, HasSaidGoodbye: false };
        }

        var isRelayed = sender.DisconnectedAt is not { } end || sender.HeardAt > end;
        return isRelayed && sender.State == SenderState.Running
            && silence < MissedHeartbeatsMax * context.HeartbeatInterval;
    }

    private IEnumerable<string> ListRecentPeers() =>
        from peer in _peersSince
        where context.Now - peer.Value < context.AnswerTime
        select peer.Key;

    private void RefreshPeers()
    {
        var (earlier, now) = (_peersSince, context.Now);
        _peersSince = ListPeers().ToDictionary(p => p, p => earlier.GetValueOrDefault(p, now));
        foreach (var sender in _senders)
        {
            if (earlier.ContainsKey(sender.Node) && !_peersSince.ContainsKey(sender.Node))
            {
                sender.DisconnectedAt = now;
            }
        }
    }

    private IEnumerable<string> ListPeers()
    {
        try
        {
            return context.Node.ConnectedPeersOf(context.Topic).Distinct();
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.TopicUnknown)
        {
            // An operator has left the topic. The next publish joins it again.
            return [];
        }
    }

    private bool HasUnreachedAddress() => NodePeers.CanBeMembers(context.Node)
        && NodePeers.ListBootstrap(context.Node)
            .GroupBy(peer => peer.Address).Any(address => address.All(peer => peer.Successes == 0));
}
