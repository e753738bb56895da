using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Joins the Akka cluster of the connected members, or begins one, and reports its member list.
/// Each member that carries topics is dialled as a peer, until it leaves or is removed.
/// "Unreachable" is only reported: the peer book detects lost peers itself.
/// </summary>
internal sealed class ClusterMembership : ReceiveActor, IWithTimers
{
    /// <summary>Name of the actor, in every member's system.</summary>
    public const string Name = "gossip-cluster";

    /// <summary>Role of the members that carry topics.</summary>
    private const string Role = "gossip";

    /// <summary>
    /// Time between two attempts to join. A seed that restarts is dialled by its former members
    /// within this time, and learns of their cluster before it begins another.
    /// </summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(2);

    /// <summary>Time for one attempt to join: longer than Akka asks the first seeds.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Time to wait until the <see cref="ChosenMember"/> connects: several dials.
    /// </summary>
    private static readonly TimeSpan ChoiceTimeout = TimeSpan.FromMinutes(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly SortedDictionary<AkkaAddress, ClusterMemberView> _members = [];

    /// <summary>The last process that was removed at each address.</summary>
    private readonly Dictionary<AkkaAddress, RemovalNotice> _removed = [];
    private readonly HashSet<Did> _vanished = [];
    private readonly NodeContext _node;
    private readonly PeerAdministration _peers;
    private readonly Action<StatusView> _report;
    private readonly PeerConnections _connections;
    private readonly KnownMembers _known;
    private readonly DepartedMembers _departed;
    private readonly string? _chosen;
    private bool _awaitsChosen;
    private bool _hasAsked;
    private bool _hasYielded;
    private bool _hasLeft;

    public ClusterMembership(
        NodeContext node, PeerAdministration peers, Action<StatusView> report,
        PeerConnections connections)
    {
        _node = node;
        _peers = peers;
        _report = report;
        _connections = connections;
        _known = new(node.Options.DataDirectory);
        _departed = new(node.Self.ListenAddress);
        var blocked = new BlockedRemovalLog(node.Logger);
        _chosen = ChosenMember.Take(node.Options.DataDirectory);
        _awaitsChosen = _chosen is not null;
        Receive<JoinDue>(_ => Join());
        Receive<ChoiceOver>(_ => { _awaitsChosen = false; });
        Receive<NoticeDue>(_ =>
        {
            DownDeparted();
            blocked.Check(_cluster.State);
            NotifyOutsiders();
            DownReplaced();
            DownVanished();
            StopMonitoringDialers();
        });
        Receive<MemberGoodbye>(goodbye => _departed.NoteGoodbye(
            new(goodbye.Address.WithProtocol(_cluster.SelfAddress.Protocol), goodbye.Uid),
            node.Now.Elapsed));
        Receive<Remove>(remove => Down(remove.Peer));
        Receive<Vanished>(vanished => { _vanished.Add(vanished.Peer); });
        Receive<ClusterEvent.IMemberEvent>(changed => Follow(changed.Member));
        Receive<ClusterEvent.UnreachableMember>(gone => Show(gone.Member, isGone: true));
        Receive<ClusterEvent.ReachableMember>(back => Show(back.Member, isGone: false));

        // Members send these two as primitives, because no other serializer is enabled for them.
        Receive<string>(text => OnForeignRoster(ClusterRoster.Parse(text)));
        Receive<int>(uid => OnRemovalNotice(new(uid)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Subscribes to member events; the present members arrive as events, too.</summary>
    protected override void PreStart()
    {
        _known.Addresses.ToList().ForEach(a => _peers.Discover(a));
        _cluster.Subscribe(
            Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.ReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(MemberGoodbye));
        Timers.StartPeriodicTimer(nameof(NoticeDue), new NoticeDue(), LookInterval);
        if (_cluster.Settings.SeedNodes.IsEmpty)
        {
            Timers.StartSingleTimer(nameof(JoinDue), new JoinDue(), LookInterval);
            Timers.StartSingleTimer(nameof(ChoiceOver), new ChoiceOver(), ChoiceTimeout);
        }
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <summary>
    /// Joins the connected members' cluster. Akka asks them all for one; if there is none, only the
    /// node that stands first in its own list begins one. That is the node without bootstrap
    /// addresses or else, from the second attempt on, the one with the lowest address: two at once
    /// would begin two clusters. A node that knew members waits until one connects: they may be
    /// behind a partition.
    /// </summary>
    private void Join()
    {
        if (_cluster.IsTerminated || !_cluster.State.Members.IsEmpty)
        {
            return;
        }

        var self = _cluster.SelfAddress;
        AkkaAddress[] chosen = [.. Connected().Where(member => AddressOf(member) == _chosen)];
        var isBound = chosen.Length > 0 || _awaitsChosen;
        AkkaAddress[] members = isBound ? chosen : [.. Connected()];
        var isLowest = members.Length > 0 && members.All(member =>
            string.CompareOrdinal(self.ToString(), member.ToString()) < 0);
        var isFirst = !isBound
            && (_node.Options.Bootstrap.Count == 0 || (isLowest && _hasAsked));
        _hasAsked |= members.Length > 0;
        if (members.Length > 0 || (isFirst && _known.Addresses.Count == 0))
        {
            _cluster.JoinSeedNodes(isFirst ? [self, .. members] : members);
        }

        Timers.StartSingleTimer(
            nameof(JoinDue), new JoinDue(), members.Length > 0 ? JoinTimeout : LookInterval);
    }

    private IEnumerable<AkkaAddress> Connected() =>
        _connections.Members.Select(a => a.WithProtocol(_cluster.SelfAddress.Protocol));

    private void Follow(Member member)
    {
        if (_cluster.IsTerminated)
        {
            // This node's own membership has ended, which Akka reports for all members.
            _members.Clear();
            Show();
            return;
        }

        Show(member, member.Status == MemberStatus.Down || GoneSince(member) is not null);
        var isUp = member.Status is MemberStatus.WeaklyUp or MemberStatus.Up;
        if (member.Status is MemberStatus.Down or MemberStatus.Removed)
        {
            Part(member);
        }
        else if (member.Address != _cluster.SelfAddress)
        {
            Meet(member);
        }
        else if (isUp && _members.Count > 1)
        {
            // Forget members that left while this node was away; a node that begins a cluster
            // cannot know.
            _known.Addresses.Except(_members.Values.Select(m => m.Address)).ToList()
                .ForEach(Forget);
        }
    }

    private void Meet(Member member)
    {
        _removed.Remove(member.Address);
        _departed.NoteConnected(Connected(), _node.Now.Elapsed);
        if (member.HasRole(Role)
            && RemoteAddress.ListenAddressOf(member.Address) is { } address)
        {
            _known.Add(address);
            _peers.Discover(
                address, holder: _connections.MemberAt(member.Address));
        }
    }

    /// <summary>
    /// Handles a member that is down or removed. Akka removes it once it is unreachable, which its
    /// failure detector reports late, so this reports it when the peer is not connected. A peer at
    /// its address may be its successor.
    /// </summary>
    private void Part(Member member)
    {
        var (address, uid) = (AddressOf(member.Address), member.UniqueAddress.Uid);
        if (member.Status == MemberStatus.Removed)
        {
            _removed[member.Address] = new(uid);
        }
        else if (!_peers.IsConnected(address) || _departed.Includes(member.UniqueAddress))
        {
            Context.System.EventStream.Publish(new QuarantinedEvent(member.Address, uid));
        }

        Forget(address);
    }

    /// <summary>
    /// Forgets a member's address, unless a peer is connected there: the next process at that
    /// address, or a member that was removed in error.
    /// </summary>
    private void Forget(string address)
    {
        if (!_peers.IsConnected(address))
        {
            _known.Remove(address);
            _peers.Vanish(address);
        }
    }

    /// <summary>
    /// Writes to connected members that the cluster ignores without a message. Those that it
    /// removed may have been behind a partition. Those that it cannot reach or does not list may
    /// have founded a second cluster there.
    /// </summary>
    private void NotifyOutsiders()
    {
        var state = _cluster.State;
        var insiders = state.Members.Except(state.Unreachable).Select(m => m.Address).ToHashSet();
        foreach (var member in Connected())
        {
            var other = Context.ActorSelection(new RootActorPath(member) / "user" / Name);
            if (_removed.TryGetValue(member, out var notice))
            {
                other.Tell(notice.ProcessUid);
            }

            if (!_cluster.IsTerminated && insiders.Count > 0 && !insiders.Contains(member))
            {
                other.Tell(ClusterRoster.Of(state.Members).ToString());
            }
        }
    }

    /// <summary>
    /// Leaves a second cluster, because Akka never merges two. A node without a data directory
    /// stays in it: it would lose its entries in the restart that joining the other one needs. So
    /// does a node with Akka's seed nodes, which would bring it back here after every restart.
    /// </summary>
    private void OnForeignRoster(ClusterRoster other)
    {
        if (_hasYielded || _hasLeft || _cluster.IsTerminated
            || !ClusterRoster.Of(_cluster.State.Members).YieldsTo(other))
        {
            return;
        }

        _hasYielded = true;
        _node.Logger.InSecondCluster(AddressOf(Sender.Path.Address));
        if (_node.Options.DataDirectory is { } directory && _cluster.Settings.SeedNodes.IsEmpty)
        {
            ChosenMember.Save(directory, AddressOf(Sender.Path.Address));

            // After the restart the node waits for this member instead of founding a cluster.
            if (RemoteAddress.ListenAddressOf(Sender.Path.Address) is { } address)
            {
                _known.Add(address);
            }

            Leave();
        }
    }

    /// <summary>
    /// Leaves the cluster if this process was removed, because Akka readmits none. It goes on
    /// exchanging entries until it is restarted, and the members repeat their notice until then.
    /// </summary>
    private void OnRemovalNotice(RemovalNotice notice)
    {
        if (notice.ProcessUid == _cluster.SelfUniqueAddress.Uid && !_hasLeft)
        {
            _node.Logger.RemovedFromCluster();
            Leave();
        }
    }

    private void Leave()
    {
        _hasLeft = true;
        _cluster.Down(_cluster.SelfAddress);
    }

    /// <summary>
    /// Two members that only dial out can never exchange heartbeats. If they reported each other as
    /// unreachable, no member could join or leave any more. Akka resumes the monitoring by itself,
    /// so this is repeated.
    /// </summary>
    private void StopMonitoringDialers()
    {
        if (_node.Self.ListenAddress.Length == 0)
        {
            _members.Where(member => member.Value.DialerLabel is not null)
                .Select(member => member.Key).ToList().ForEach(_cluster.FailureDetector.Remove);
        }
    }

    private void Down(string peer)
    {
        _known.Remove(peer);
        var hasKey = Did.TryParse(peer, out var did, out _);
        _cluster.State.Members.Select(member => member.Address)
            .Where(member => hasKey ? RemoteAddress.IsOf(member, did!) : AddressOf(member) == peer)
            .ToList().ForEach(_cluster.Down);
    }

    /// <summary>
    /// Removes unreachable members whose address a member with another key has taken over, and the
    /// earlier processes of a member that only dials out. Akka does that itself only for a new
    /// process with the same key and address.
    /// </summary>
    private void DownReplaced()
    {
        var live = Connected().Append(_cluster.SelfAddress).ToHashSet();
        var taken = live.Select(RemoteAddress.ListenAddressOf).OfType<string>()
            .Where(address => PeerRecord.IsReachable(address, _node.Self.ListenAddress))
            .ToHashSet(StringComparer.Ordinal);
        var dialers = Connected().Select(RemoteAddress.DialerLabelOf).OfType<string>().ToHashSet();
        foreach (var member in _cluster.IsTerminated ? [] : _cluster.State.Unreachable)
        {
            if (member.Status != MemberStatus.Down && !live.Contains(member.Address)
                && (taken.Contains(AddressOf(member.Address))
                    || dialers.Contains(member.Address.Host!)))
            {
                _cluster.Down(member.Address);
            }
        }
    }

    private void DownDeparted()
    {
        _departed.NoteConnected(Connected(), _node.Now.Elapsed);
        foreach (var member in _cluster.IsTerminated ? [] : _cluster.State.Members)
        {
            if (member.Status != MemberStatus.Down && _departed.Includes(member.UniqueAddress))
            {
                _cluster.Down(member.Address);
            }
        }
    }

    /// <summary>
    /// Removes the members that are presumed to be gone, while this node is connected to most of
    /// the cluster. Otherwise both sides of a long partition would remove each other.
    /// </summary>
    private void DownVanished()
    {
        if (_vanished.Count == 0 || _cluster.IsTerminated)
        {
            return;
        }

        var live = Connected().Append(_cluster.SelfAddress).ToHashSet();
        var byPresence = _cluster.State.Members.Where(member => member.Status != MemberStatus.Down)
            .Select(member => member.Address).ToLookup(live.Contains);
        var absent = byPresence[false].ToList();
        _vanished.RemoveWhere(peer => !absent.Exists(member => RemoteAddress.IsOf(member, peer)));
        if (byPresence[true].Count() > absent.Count)
        {
            absent.FindAll(member => _vanished.Any(peer => RemoteAddress.IsOf(member, peer)))
                .ForEach(_cluster.Down);
        }
    }

    private long? GoneSince(Member member) => _members.GetValueOrDefault(member.Address)?.GoneSince;

    private void Show(Member member, bool isGone)
    {
        var address = AddressOf(member.Address);
        var goneSince = isGone ? GoneSince(member) ?? _node.Now.UnixMilliseconds : (long?)null;
        _members[member.Address] = new(address, EnumText<MemberStatus>.Of(member.Status), goneSince)
        {
            DialerLabel = RemoteAddress.DialerLabelOf(member.Address),
        };
        if (member.Status == MemberStatus.Removed)
        {
            _members.Remove(member.Address);
        }

        Show();
    }

    private void Show()
    {
        // Of a member and its replacement at the same address, the reachable one is shown.
        var others = _members.Values
            .Where(member => member.Address != AddressOf(_cluster.SelfAddress))
            .OrderBy(member => member.Address, StringComparer.Ordinal)
            .ThenBy(member => member.GoneSince is not null)
            .DistinctBy(member => member.Address);
        _report(new StatusView.Cluster(
            [.. others], _members.GetValueOrDefault(_cluster.SelfAddress)?.Status));
    }

    /// <summary>Address of a member; made from its key if the member does not listen.</summary>
    private static string AddressOf(AkkaAddress member) =>
        RemoteAddress.ListenAddressOf(member) ?? $"{member.Host}:{member.Port}";

    /// <summary>Removes the member with this DID or address from the list.</summary>
    public sealed record Remove(string Peer);

    /// <summary>A peer without a lasting disk has been away for too long.</summary>
    public sealed record Vanished(Did Peer);

    /// <summary>Tells a process that the cluster has removed it.</summary>
    private readonly record struct RemovalNotice(int ProcessUid);

    private sealed record JoinDue;

    private sealed record ChoiceOver;

    private sealed record NoticeDue;
}
