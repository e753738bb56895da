using System.Collections.Immutable;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Protocol;

/// <summary>The connected peers that replicate a topic.</summary>
/// <param name="Members">Those that take part in its consumer groups.</param>
/// <param name="HasOthers">Whether there are any that do not.</param>
internal sealed record GroupPeers(ImmutableArray<(Link Link, Did Did)> Members, bool HasOthers);

/// <summary>
/// Holds the last status of each node in one group until it expires, relays statuses to the peers
/// that their authors do not reach, and signs and sends this node's own.
/// </summary>
internal sealed class StatusExchange(GroupId group, LocalNode self, ISigner signer, long version)
{
    /// <summary>
    /// Each relay adds this fraction of its lifetime to the age of a status. Otherwise one that
    /// expires sooner than it travels around a ring of nodes would be news to each of them forever.
    /// </summary>
    private const int RelaysMax = 64;

    private readonly SortedDictionary<Did, Heard> _heard = [];

    /// <summary>When each worker that has expired was last heard.</summary>
    private readonly Dictionary<Did, TimeSpan> _silentSince = [];

    private long _version = version;

    public GroupPeers Peers { get; private set; } = new([], false);

    public long NextVersion => _version + 1;

    /// <summary>The statuses of all other nodes that have not expired.</summary>
    public ImmutableArray<GroupStatus> Statuses { get; private set; } = [];

    public IEnumerable<GroupStatus> Workers => Statuses.Where(s => s.Role != WorkerRole.None);

    public TimeSpan NextExpiry { get; private set; } = TimeSpan.MaxValue;

    /// <summary>The size of this node's last status.</summary>
    public int BytesSent { get; private set; }

    /// <summary>The size of the statuses that are held for relaying.</summary>
    public long BytesHeld { get; private set; }

    public bool IsProgressTruncated { get; private set; }

    public GroupStatus? Of(Did node) => _heard.GetValueOrDefault(node)?.Status;

    public TimeSpan SilentSince(Did node) => _silentSince.GetValueOrDefault(node);

    public bool IsNews(GroupStatus status) =>
        status.Version > (status.Node == self.Did ? _version : Of(status.Node)?.Version ?? 0);

    public bool HasRoomFor(Did node) =>
        _heard.Count < WireLimits.GroupNodesMax || _heard.ContainsKey(node);

    /// <summary>Whether every connected member has seen this version of the own status.</summary>
    public bool HaveAllSeen(long awaited) =>
        Peers.Members.All(peer => Of(peer.Did)?.SeenOf(self.Did) >= awaited);

    /// <summary>Whether any node has seen this version of the own status, or none can.</summary>
    public bool HasAnySeen(long awaited) =>
        Peers.Members.IsEmpty || Statuses.Any(other => other.SeenOf(self.Did) >= awaited);

    public void Connect(GroupPeers peers, TimeSpan now, Outbox outbox)
    {
        foreach (var (link, _) in peers.Members.Except(Peers.Members))
        {
            SendAll(link, now, outbox);
        }

        Peers = peers;
    }

    /// <summary>
    /// Versions start at the wall clock. If it was set back, the others know a higher version from
    /// an earlier run, and would ignore this one. Returns true if the version had to be raised.
    /// </summary>
    public bool Overtake(GroupStatus status)
    {
        var known = status.Node == self.Did ? status.Version : status.SeenOf(self.Did);
        var isBehind = known > _version && known < GroupStatusFormat.NumberMax / 2;
        _version = isBehind ? known : _version;
        return isBehind;
    }

    public void Add(
        GroupStatus status, GossipMessage.GroupReport report, (Link Link, Did Did) sender,
        TimeSpan now, Outbox outbox)
    {
        if (status.Asks && status.Node == sender.Did)
        {
            SendAll(sender.Link, now, outbox);
        }

        // The state is merged already, and a slice would keep its whole frame in memory.
        var heard = _heard[status.Node] = new(
            status with { State = GroupState.None },
            new(report.Topic, report.Status.ToArray(), report.Signature.ToArray(), report.Age),
            now - report.Age);
        foreach (var (link, _) in Peers.Members.Where(peer => peer.Did != sender.Did
            && peer.Did != status.Node && !status.Recipients.Contains(GroupStatus.TagOf(peer.Did))))
        {
            outbox.Send(link, heard.Relayed(now));
        }

        Index();
    }

    /// <summary>Returns true if a status has expired.</summary>
    public bool Expire(TimeSpan now)
    {
        if (now < NextExpiry)
        {
            return false;
        }

        if (_silentSince.Count >= WireLimits.GroupNodesMax)
        {
            _silentSince.Clear();
        }

        foreach (var (node, heard) in _heard.Where(heard => heard.Value.Expiry <= now).ToArray())
        {
            _heard.Remove(node);
            _silentSince[node] = heard.At;
        }

        Index();
        return true;
    }

    /// <summary>Does not count a time against the others in which this node did not run.</summary>
    public void Excuse(TimeSpan pause)
    {
        foreach (var (node, heard) in _heard.ToArray())
        {
            _heard[node] = heard with { At = heard.At + pause };
        }

        Index();
    }

    /// <summary>Sends a status with <see cref="NextVersion"/> to all connected members.</summary>
    public void Send(GroupStatus own, Outbox outbox)
    {
        _version = own.Version;
        if (Peers.Members.IsEmpty)
        {
            return;
        }

        (var bytes, IsProgressTruncated) = GroupStatusFormat.Encode(own with
        {
            Seen = [.. Statuses.Select(other => (GroupStatus.TagOf(other.Node), other.Version))],
            Recipients =
            [
                .. Peers.Members.Select(peer => GroupStatus.TagOf(peer.Did))
                    .Take(WireLimits.GroupNodesMax),
            ],
        });
        BytesSent = bytes.Length;
        var report = new GossipMessage.GroupReport(
            group.Topic,
            bytes,
            signer.Sign(GroupStatus.StatementOf(self.Network, group.Topic, bytes)),
            TimeSpan.Zero);
        foreach (var (link, _) in Peers.Members)
        {
            outbox.Send(link, report);
        }
    }

    private void SendAll(Link link, TimeSpan now, Outbox outbox)
    {
        foreach (var heard in _heard.Values)
        {
            outbox.Send(link, heard.Relayed(now));
        }
    }

    private void Index()
    {
        Statuses = [.. _heard.Values.Select(heard => heard.Status)];
        BytesHeld = _heard.Values.Sum(heard => (long)heard.Report.Status.Length);
        NextExpiry = _heard.Count == 0 ? TimeSpan.MaxValue : _heard.Values.Min(h => h.Expiry);
    }

    private sealed record Heard(GroupStatus Status, GossipMessage.GroupReport Report, TimeSpan At)
    {
        public TimeSpan Expiry => At + Status.Lifetime;

        /// <summary>Adds at least a millisecond, which is the unit on the wire.</summary>
        public GossipMessage.GroupReport Relayed(TimeSpan now) => Report with
        {
            Age = now - At + (Status.Lifetime / RelaysMax) + TimeSpan.FromMilliseconds(1),
        };
    }
}
