using System.Collections.Concurrent;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Telemetry;

namespace Gossip.Mqtt.Context;

/// <summary>Knows whether this node may have missed what other nodes did with sessions.</summary>
internal sealed class PeerWatch(ListenerContext context, IrreversibleSteps steps)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>How long a node counts as absent that is not in the list of peers.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromDays(1);

    /// <summary>A peer's records can arrive long after it has returned, behind a backlog.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(5);

    private readonly string _self = context.Node.Did.ToString();
    private readonly ConcurrentDictionary<string, long> _seenAt = new();

    /// <summary>The node remembers these peers until they are removed or replaced.</summary>
    private readonly ConcurrentDictionary<string, bool> _direct = new();
    private readonly long _startedAt = context.Time.GetTimestamp();
    private long _lastDoubt;
    private long _lastLossTicks = NodePeers.FindLastLoss(context.Node).Ticks;
    private volatile bool _awaitsUnmetPeers;

    /// <summary>The number of checks that have found a peer absent.</summary>
    private long _absences;

    /// <summary>The number of absences after which the node has caught up.</summary>
    private long _coveredAbsences;

    /// <summary>
    /// Whether a peer is absent, or has returned but not been caught up with. It may run a listener
    /// whose announcement this node lacks, so even a complete handover can miss a session.
    /// </summary>
    public bool MayLackListeners =>
        Volatile.Read(ref _absences) != Volatile.Read(ref _coveredAbsences);

    public bool HasMetPeer => !_direct.IsEmpty;

    private bool HasRecentDoubt => Volatile.Read(ref _lastDoubt) is not 0 and var doubt
        && context.Time.GetElapsedTime(doubt) < RecoveryTime;

    private bool HasUnmetPeer => !HasMetPeer || context.Node.Peers().Any(
        peer => !NodePeers.IsConnected(peer) && peer.Did != _self
            && !_direct.ContainsKey(peer.Did ?? "")
            && !(HasOnlySeats && NodePeers.IsBootstrap(context.Node, peer)));

    /// <summary>Whether only the instances of this node's database can run listeners.</summary>
    private bool HasOnlySeats =>
        NodeSeats.AreOnlyMembers(context.Node, context.Options.ClientsTopic)
        && NodeSeats.AreOnlyMembers(context.Node, context.Options.Topic);

    private bool HasPeer => context.Node.ConnectedPeersOf(context.Options.Topic).Count > 0
        && context.Node.ConnectedPeersOf(context.Options.ClientsTopic).Count > 0;

    /// <summary>Waits until the node has what its peers have, or has been alone for a while.
    /// </summary>
    /// <param name="isFirstStart">
    /// Whether the clients topic is empty. The node may then replace another one, whose peers it
    /// does not know until they dial it.
    /// </param>
    /// <param name="stop">Cancels the wait.</param>
    /// <returns>Whether it has met a peer.</returns>
    public async Task<bool> CatchUpAsync(bool isFirstStart, CancellationToken stop)
    {
        var (node, options, _, reports) = context;
        var mayHavePeers = NodePeers.MayConnect(node, isFirstStart);
        var mayShareSessions = NodePeers.CanSharePublicTopics(node)
            || options.ClientsTopic.Contains('@', StringComparison.Ordinal);
        var patience = mayHavePeers && mayShareSessions ? options.StartTimeout : TimeSpan.Zero;
        if (patience > TimeSpan.Zero && !HasPeer)
        {
            reports.Logger.WaitingForPeers(patience);
        }

        var hasPeer = await WaitForPeerAsync(patience, stop).ConfigureAwait(false);
        _awaitsUnmetPeers = mayShareSessions && NodePeers.AreExpected(node);
        Check();
        if (hasPeer)
        {
            await SyncAsync(stop).ConfigureAwait(false);
        }

        return hasPeer;
    }

    /// <summary>Catches up with the peers that were absent, once all of them are connected.
    /// </summary>
    public async Task CatchUpAfterAbsenceAsync(CancellationToken stop)
    {
        var absences = Volatile.Read(ref _absences);
        if (!MayLackListeners || Check())
        {
            return;
        }

        if (HasPeer)
        {
            await SyncAsync(stop).ConfigureAwait(false);
        }

        Volatile.Write(ref _coveredAbsences, absences);
    }

    /// <summary>Returns whether a peer is connected, now or within a time.</summary>
    public async Task<bool> WaitForPeerAsync(TimeSpan patience, CancellationToken stop)
    {
        var start = context.Time.GetTimestamp();
        while (!HasPeer && context.Time.GetElapsedTime(start) < patience)
        {
            await Task.Delay(PollInterval, context.Time, stop).ConfigureAwait(false);
        }

        return HasPeer;
    }

    /// <summary>Waits until the node has what its connected peers have.</summary>
    public async Task SyncAsync(CancellationToken stop)
    {
        var (node, options, _, _) = context;
        Check();
        await node.WaitForCatchUpAsync(options.ClientsTopic, stop).ConfigureAwait(false);
        await node.WaitForCatchUpAsync(options.Topic, stop).ConfigureAwait(false);

        if (HasOnlySeats)
        {
            await NodeSeats.CatchUpAsync(node, options.ClientsTopic, stop).ConfigureAwait(false);
            await NodeSeats.CatchUpAsync(node, options.Topic, stop).ConfigureAwait(false);
            return;
        }

        // A busy peer is always a little ahead, so this ends when the difference stops shrinking.
        for (var before = long.MaxValue; ;)
        {
            var rounds = await node.SyncAsync(null, stop).ConfigureAwait(false);
            var lacked = rounds.Where(round => !round.IsEqual).Sum(round => round.Received);
            if (lacked == 0 || lacked >= before)
            {
                return;
            }

            before = lacked;
        }
    }

    /// <summary>Notes a node that may serve clients, even if it is not connected now.</summary>
    public void Expect(string did)
    {
        if (did != _self)
        {
            _seenAt[did] = context.Time.GetTimestamp();
        }
    }

    /// <summary>Looks for absent peers, and returns whether there is one.</summary>
    public bool Check()
    {
        var lastLoss = NodePeers.FindLastLoss(context.Node).Ticks;
        if (lastLoss != Volatile.Read(ref _lastLossTicks))
        {
            NoteDoubt();
            Volatile.Write(ref _lastLossTicks, lastLoss);
        }

        var connected = context.Node.ConnectedPeersOf(context.Options.ClientsTopic).ToList();
        connected.ForEach(Expect);
        connected.ForEach(did => _direct.TryAdd(did, true));
        _awaitsUnmetPeers = _awaitsUnmetPeers && HasUnmetPeer
            && context.Time.GetElapsedTime(_startedAt) < Memory;
        var isAnyAbsent = _awaitsUnmetPeers;
        HashSet<string?>? listed = null;
        foreach (var (did, seenAt) in _seenAt.Where(peer => !connected.Contains(peer.Key)))
        {
            NoteDoubt();
            isAnyAbsent = true;
            listed ??= [.. context.Node.Peers().Select(peer => peer.Did)];
            if (!listed.Contains(did)
                && (IsGone(did) || context.Time.GetElapsedTime(seenAt) > Memory))
            {
                _direct.TryRemove(did, out _);
                _seenAt.TryRemove(did, out _);
            }
        }

        Interlocked.Add(ref _absences, isAnyAbsent ? 1 : 0);
        return isAnyAbsent;
    }

    public void NoteDoubt() => Volatile.Write(ref _lastDoubt, context.Time.GetTimestamp());

    /// <summary>
    /// Whether messages that a session's cursor covers may still be on their way. At other times,
    /// a handover has waited for them, or they are lost.
    /// </summary>
    public bool MayLackMessages() => Check() || MayLackListeners || HasRecentDoubt;

    /// <summary>
    /// Whether the node may delete what no known session needs. That can wait, so it also waits
    /// while a peer is unreachable, or was so until recently.
    /// </summary>
    public bool MayDeleteUnused()
    {
        Check();
        return !HasRecentDoubt && steps.AreAllowedByClock();
    }

    /// <summary>
    /// The list of peers also omits a lost peer that has only dialed in. One that has shut down
    /// serves nobody, and never returns if each deployment brings new keys.
    /// </summary>
    private bool IsGone(string did) => _direct.ContainsKey(did)
        && (NodePeers.HasLeft(context.Node, did) || !NodePeers.ListMet(context.Node).Contains(did));
}
