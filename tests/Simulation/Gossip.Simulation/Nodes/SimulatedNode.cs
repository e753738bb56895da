using Gossip.Actors;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Simulation;

/// <summary>
/// What would a real node do? Runs the very machines of the library and performs their effects, in
/// virtual time, over a simulated network and disk.
/// </summary>
internal sealed partial class SimulatedNode
{
    private readonly Cluster _cluster;
    private readonly Inboxes _inboxes;
    private readonly Dictionary<Link, LinkEnd> _links = [];
    private readonly Queue<ulong> _incarnations = [];
    private readonly SortedDictionary<long, TopicId> _publishing = [];
    private ISigner _signer;
    private LocalNode? _self;
    private long _linksGiven;
    private long _calls;
    private TimeSpan _frozenUntil;

    public SimulatedNode(Cluster cluster, int number, ISigner signer, GossipOptions options)
    {
        (_cluster, _signer, Number, Options) = (cluster, signer, number, options);
        _inboxes = new(cluster.Draw, Undeliverable);
        (Disk, Clock) = (new(cluster, number), new(cluster));
    }

    public int Number { get; }

    public string Address => AddressOf(Number);

    public Did Did => _signer.Self;

    public GossipOptions Options { get; set; }

    public SimulatedDisk Disk { get; }

    public WallClock Clock { get; }

    public NodeRecord Record { get; } = new();

    /// <summary>What entities have released to retention since this process started.</summary>
    internal RetentionHolds Holds { get; private set; } = new();

    /// <summary>Counts the processes that this node has been.</summary>
    public long Generation { get; private set; }

    public bool IsUp { get; private set; }

    public bool IsFrozen => _frozenUntil > _cluster.Time.Now;

    /// <summary>Returns what a stored topic guards against when its machine starts.</summary>
    internal Func<TopicId, RollbackRisk?> RiskOf { get; set; } = _ => null;

    /// <summary>Returns what the node tells its topics before a step; null for nothing.</summary>
    internal Func<TopicFacts>? ReadFacts { get; set; }

    /// <summary>Its frames go nowhere; its links stay up.</summary>
    public bool IsSilent { get; set; }

    /// <summary>It offers what it holds, and answers no pull.</summary>
    public bool IsWithholding { get; set; }

    /// <summary>
    /// What it says in place of what an honest node would; null for nothing. Honest ones have none.
    /// </summary>
    public Func<GossipMessage, GossipMessage?>? Lie { get; set; }

    /// <summary>What it takes to read one frame from a socket: above 0 for a slow reader.</summary>
    public TimeSpan ReadDelay { get; set; }

    /// <summary>How long the next frame waits in its socket.</summary>
    public TimeSpan ReadWait => _frozenUntil > _cluster.Time.Now
            ? _frozenUntil - _cluster.Time.Now + TimeSpan.FromMilliseconds(1)
        : ReadDelay > TimeSpan.Zero ? _cluster.Draw.Around(ReadDelay)
        : TimeSpan.Zero;

    public IEnumerable<LinkEnd> Links => _links.Values.OrderBy(end => end.Link);

    public LinkEnd? EndOf(Link link) => _links.GetValueOrDefault(link);

    public static string AddressOf(int number) => $"node-{number}:1";

    /// <summary>The next logs that this node begins take these incarnations.</summary>
    public void Fix(ulong incarnation) => _incarnations.Enqueue(incarnation);

    public void Start()
    {
        (IsUp, Generation, _frozenUntil) = (true, Generation + 1, default);
        _self = new(Did, _cluster.Draw.Number(), Options.Network, Address);
        _uncertain.Clear();
        _backoffs.Clear();
        (_restrictions, Holds) = (null, new());
        if (!_cluster.Shape.HasRightClocks)
        {
            Clock.Skew();
        }

        _cluster.Watch.Began(this);
        foreach (var id in Fixtures.Where(id => id is not MachineId.Topic))
        {
            Begin(id, MachineOf(id));
        }

        foreach (var topic in Topics)
        {
            Carry(topic);
        }

        Drain();
    }

    /// <summary>
    /// The process does nothing for so long, as after SIGSTOP. Then all timers fire that were due,
    /// and only after them it reads what it was sent.
    /// </summary>
    public void Freeze(TimeSpan time)
    {
        _frozenUntil = _cluster.Time.Now + time;
        _cluster.Time.In(time, Drain);
    }

    /// <summary>The process is gone at once; the store stays.</summary>
    public void Crash()
    {
        if (!IsUp)
        {
            return;
        }

        IsUp = false;
        Disk.Crash();
        foreach (var end in Links.ToArray())
        {
            _cluster.Network.Abandon(end);
        }

        _links.Clear();
        _inboxes.Clear();
        Record.ForgetLinks();
        FailAll(_ => true);
    }

    /// <summary>It says goodbye first. Then the process is gone.</summary>
    public void Stop()
    {
        if (IsUp)
        {
            _inboxes.TellAll(
                id => id is MachineId.Topic, new Signal.FlushPushes(default, CallId.None));
            Drain();
            _inboxes.TellAll(id => id is MachineId.Session, new Signal.Stopping());
            Drain();
            Crash();
        }
    }

    public void Join(string topic)
    {
        Join(TopicRef.Public(new(topic)), null);
    }

    /// <summary>A topic with an owner; with its first entry where this node makes it.</summary>
    public void Join(TopicRef topic, TopicCommit? first)
    {
        Disk.Join(topic, first);
        if (IsUp)
        {
            Carry(topic);
            Drain();
        }
    }

    public CallId Publish(string topic, params byte[][] payloads) =>
        Publish(topic, null, payloads);

    /// <summary>Under a key: written once, however often it is asked. Nothing: an end.</summary>
    public CallId Publish(string topic, PublishKey? key, params byte[][] payloads) =>
        Publish(TopicId.OfPublic(new(topic)), key, payloads);

    /// <summary>Asks for a change of a topic's policy.</summary>
    public CallId Govern(TopicRef topic, PolicyCommand wish) => Call(call =>
    {
        Record.PolicyCalls.Add(call);
        return new Signal.Govern(topic.Id, call, wish);
    });

    public CallId Erase(Entry entry) =>
        Call(call => new Signal.Erase(entry.SignedHeader.Topic, call, entry.Dot, entry.Id));

    /// <summary>Gives up the missing entries of a log, up to this slot.</summary>
    public CallId Skip(TopicRef topic, Dot dot) =>
        Call(call => new Signal.Skip(topic.Id, call, dot));

    /// <summary>Ends this node's logs in a topic, and names the key that follows.</summary>
    public CallId Rotate(TopicRef topic, ISigner successor) =>
        Call(call => new Signal.Rotate(topic.Id, call, successor));

    /// <summary>Replaces the key while the node is down, as a finished rotation does.</summary>
    public void ReplaceKey(ISigner successor) => _signer = successor;

    public CallId Publish(TopicId id, PublishKey? key, params byte[][] payloads) =>
        Publish(id, key, Array.ConvertAll(payloads, bytes => new Payload(bytes)));

    public CallId Publish(TopicId id, PublishKey? key, Payload[] payloads)
    {
        var call = new CallId(++_calls);
        if (!IsUp)
        {
            Record.Failed.Add(call);
            return call;
        }

        _publishing.Add(call.Number, id);
        _cluster.Watch.Asked(this, call, key, [.. payloads.Select(p => p.Data.ToArray())]);
        var allowsEarlyPush = _cluster.Shape.PushesEarly && key is null && payloads.Length > 0
            && _cluster.Draw.Chance(0.8);
        if (allowsEarlyPush)
        {
            _cluster.Watch.AllowEarlyPush(payloads);
            SometimesAwaitAcks(id);
        }

        Tell(new Signal.Publish(id, call, [.. payloads], key)
        {
            AllowsEarlyPush = allowsEarlyPush,
        });
        return call;
    }

    public CallId Sync(Did? peer) => Call(call => new Signal.SyncAsked(call, peer));

    public Link NextLink() => new(++_linksGiven);

    public bool Has(LinkEnd end) =>
        IsUp && end.Generation == Generation && _links.ContainsKey(end.Link);

    public void Open(LinkEnd end, string? dialed)
    {
        _links.Add(end.Link, end);
        var nonce = new Nonce(new(_cluster.Draw.Number(), _cluster.Draw.Number()));
        var proven = end.Other.Node.Did;
        IStateMachine session = _restrictions?.Barred.GetValueOrDefault(proven) is { } reason
            ? new RejectedSession(end.Link, proven, dialed, reason)
            : new PeerSession(
                end.Link, proven, dialed, nonce, _self!, Options,
                isMember: Options.Members.Contains(proven),
                isGuest: Options.HasGuests && !Options.Members.Contains(proven));
        Begin(new MachineId.Session(end.Link), session);
        Drain();
    }

    /// <summary>A frame was read from a link.</summary>
    public void Receive(Signal.Frame frame)
    {
        Record.Receive(frame.Link, frame.Cost);
        Tell(frame);
    }

    public void Tell(Signal signal)
    {
        if (IsUp)
        {
            _inboxes.Tell(signal);
            Drain();
        }
    }

    /// <summary>The topics on its disk.</summary>
    public IEnumerable<TopicRef> Topics => Done(Disk.Store.TopicsAsync(default));

    private CallId Call(Func<CallId, Signal> signal)
    {
        var call = new CallId(++_calls);
        Tell(signal(call));
        return call;
    }

    /// <summary>Sends the signals of a publish that waits for peers, for any peers.</summary>
    private void SometimesAwaitAcks(TopicId topic)
    {
        if (_cluster.Draw.Chance(0.5))
        {
            Tell(new Signal.AcksAwaited(topic));
        }

        if (_cluster.Draw.Chance(0.3))
        {
            var peers = _cluster.Nodes.Where(_ => _cluster.Draw.Chance(0.4));
            Tell(new Signal.FastestPeersChanged(topic, [.. peers.Select(peer => peer.Did)]));
        }
    }

    private ulong DrawIncarnation() =>
        _incarnations.TryDequeue(out var fixedOne) ? fixedOne : _cluster.Draw.Number();

    /// <summary>The memory store's tasks have ended when it returns them.</summary>
    private static T Done<T>(Task<T> task) => task.GetAwaiter().GetResult();

    private static void Done(Task task) => task.GetAwaiter().GetResult();
}
