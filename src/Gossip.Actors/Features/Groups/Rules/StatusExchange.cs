using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Formats;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The connected peers that replicate a topic.</summary>
/// <param name="Members">Those that take part in its consumer groups.</param>
/// <param name="HasOthers">Whether there are any that do not.</param>
internal sealed record GroupPeers(ImmutableArray<(Link Link, Did Did)> Members, bool HasOthers)
{
    /// <summary>Whether the settings keep the others out of groups on purpose.</summary>
    public bool ExcludesOthers { get; init; }

    /// <summary>Whether no peer takes part in groups, which is probably a mistake.</summary>
    public bool IsIsolated => Members.IsEmpty && HasOthers && !ExcludesOthers;
}

/// <summary>
/// Holds the last status of each node in one group until it expires, relays statuses to the peers
/// that their authors do not reach, and signs and sends this node's own.
/// </summary>
internal sealed class StatusExchange(
    GroupId group, LocalNode self, ISigner signer, Func<ulong> draw, long version)
{
    /// <summary>
    /// Each relay adds this fraction of its lifetime to the age of a status. Otherwise one that
    /// expires sooner than it travels around a ring of nodes would be news to each of them forever.
    /// </summary>
    private const int RelaysMax = 64;

    private readonly SortedDictionary<Did, Heard> _heard = [];

    /// <summary>When each worker that has expired was last heard.</summary>
    private readonly Dictionary<Did, TimeSpan> _silentSince = [];

    private readonly StatusSender _sender = new(group.Topic, self, signer, draw);
    private readonly StatusBaselines _baselines = new();
    private readonly StatusRequests _requests = new(group);
    private long _version = version;

    public GroupPeers Peers { get; private set; } = new([], false);

    public long NextVersion => _version + 1;

    /// <summary>The statuses of all other nodes that have not expired.</summary>
    public ImmutableArray<GroupStatus> Statuses { get; private set; } = [];

    public IEnumerable<GroupStatus> Workers => Statuses.Where(s => s.Role != WorkerRole.None);

    public TimeSpan NextExpiry { get; private set; } = TimeSpan.MaxValue;

    /// <summary>The size of this node's last status.</summary>
    public int BytesSent => _sender.BytesSent;

    /// <summary>The size of the statuses that are held for relaying.</summary>
    public long BytesHeld { get; private set; }

    public bool IsProgressTruncated => _sender.IsProgressTruncated;

    public GroupStatus? Of(Did node) => _heard.GetValueOrDefault(node)?.Status;

    public TimeSpan SilentSince(Did node) => _silentSince.GetValueOrDefault(node);

    public bool IsNews(GroupStatus status) =>
        status.Version > (status.Node == self.Did ? _version : Of(status.Node)?.Version ?? 0);

    public bool HasRoomFor(Did node) =>
        _heard.Count < WireLimits.GroupNodesMax || _heard.ContainsKey(node);

    /// <summary>
    /// Whether every connected member has seen this version of the own status, and the statuses of
    /// all workers that they have relayed are known.
    /// </summary>
    public bool HaveAllSeen(long awaited) => !_requests.IsWorkerAwaited
        && Peers.Members.All(peer => Of(peer.Did)?.SeenOf(self.Did) >= awaited);

    /// <summary>Whether any node has seen this version of the own status, or none can.</summary>
    public bool HasAnySeen(long awaited) =>
        Peers.Members.IsEmpty || Statuses.Any(other => other.SeenOf(self.Did) >= awaited);

    public void Connect(GroupPeers peers, TimeSpan now, Outbox outbox)
    {
        var before = Peers;
        Peers = peers;
        foreach (var peer in peers.Members.Except(before.Members))
        {
            _sender.NoteRequest(StatusRequest.Direct, peer.Link);
            SendAll(peer, now, outbox);
        }
    }

    /// <summary>
    /// Returns a status with all its logs. If this node lacks some, it asks for them and returns
    /// null: the status then counts as lost, so that no release is seen without its progress.
    /// </summary>
    public GroupStatus? Complete(
        GroupStatus status, (Link Link, TimeSpan Age) arrival,
        (GroupState State, MessageFrontier Missing) own, TimeSpan now, Outbox outbox)
    {
        if (status.Node == self.Did)
        {
            return status.IsPartial ? status with { State = GroupState.None } : status;
        }

        var sets = GroupSets.Of(own.State, own.Missing);
        if (_baselines.Complete(status, own.State.Epoch, sets, now) is { } complete)
        {
            _requests.NoteArrival(status.Node);
            return complete;
        }

        _requests.Await(status, now - arrival.Age + status.Lifetime);
        Request(status, StatusRequest.Direct, arrival.Link, now, outbox);
        return null;
    }

    /// <summary>Notes or forwards a request. Returns true if this node must answer it.</summary>
    public bool RouteRequest(Did author, StatusRequest kind, Link from, TimeSpan now, Outbox outbox)
    {
        if (author == self.Did)
        {
            _sender.NoteRequest(kind, from);
        }
        else if (_heard.TryGetValue(author, out var heard))
        {
            Request(heard.Status, StatusRequest.Relayed, heard.From, now, outbox);
        }

        return author == self.Did;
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
            SendAll(sender, now, outbox);
        }

        // The state is merged already, so only its epoch is kept, for those who wait for the
        // worker to reach one. A slice of the report would keep its whole frame in memory.
        var kept = GroupState.None with { Epoch = status.State.Epoch.WithoutMessages() };
        var heard = _heard[status.Node] = new(
            status with { State = kept },
            new(report.Topic, report.Status.ToArray(), report.Signature.ToArray(), report.Age),
            sender.Link,
            now - report.Age);
        foreach (var peer in Peers.Members.Where(peer => peer.Did != sender.Did
            && peer.Did != status.Node && !status.Recipients.Contains(peer.Did.Tag)))
        {
            outbox.Send(peer.Link, heard.Relayed(now));
        }

        Index();
    }

    /// <summary>Returns true if a status has expired.</summary>
    public bool Expire(TimeSpan now)
    {
        _requests.Expire(now);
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
    public void Send(GroupStatus own, TimeSpan now, Outbox outbox)
    {
        Invariant.Holds(own.Version > _version, "a node's statuses have increasing versions");
        _version = own.Version;
        if (Peers.Members.IsEmpty)
        {
            return;
        }

        var status = own with
        {
            Seen = [.. Statuses.Select(other => (other.Node.Tag, other.Version))],
            Recipients =
            [
                .. Peers.Members.Select(peer => peer.Did.Tag)
                    .Take(WireLimits.GroupNodesMax),
            ],
        };
        var confirmed = HaveAllSeen(0) ? Statuses.Min(other => other.SeenOf(self.Did)) : 0;
        _sender.Send(status, Peers, confirmed, now, outbox);
    }

    private void SendAll((Link Link, Did Did) peer, TimeSpan now, Outbox outbox)
    {
        foreach (var heard in _heard.Values)
        {
            outbox.Send(peer.Link, heard.Relayed(now));
        }
    }

    /// <summary>Asks the author if it is connected, and otherwise the relay.</summary>
    private void Request(
        GroupStatus status, StatusRequest kind, Link relay, TimeSpan now, Outbox outbox)
    {
        var link = Peers.Members.Where(peer => peer.Did == status.Node).Select(peer => peer.Link)
            .FirstOrDefault(relay);
        if (Peers.Members.Any(peer => peer.Link == link))
        {
            _requests.Send(status, kind, link, now, outbox);
        }
    }

    private void Index()
    {
        Statuses = [.. _heard.Values.Select(heard => heard.Status)];
        BytesHeld = _heard.Values.Sum(heard => (long)heard.Report.Status.Length);
        NextExpiry = _heard.Count == 0 ? TimeSpan.MaxValue : _heard.Values.Min(h => h.Expiry);
    }

    private sealed record Heard(
        GroupStatus Status, GossipMessage.GroupReport Report, Link From, TimeSpan At)
    {
        public TimeSpan Expiry => At + Status.Lifetime;

        /// <summary>Adds at least a millisecond, which is the unit on the wire.</summary>
        public GossipMessage.GroupReport Relayed(TimeSpan now) => Report with
        {
            Age = now - At + (Status.Lifetime / RelaysMax) + TimeSpan.FromMilliseconds(1),
            Label = Status.Label,
        };
    }
}
