using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Memory;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Storage;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>
/// One topic's machine over a store that answers at once: what does it make of this?
/// </summary>
internal sealed class ReplicaRig
{
    public static readonly TopicName Name = new("news");
    private static readonly Link Peer = new(1);

    private readonly MemoryStore _store = new();
    private readonly Outbox _outbox = new();
    private readonly Queue<Signal> _signals = [];
    private readonly Queue<Signal> _loads = [];
    private readonly Queue<TopicCommit> _waiting = [];
    private readonly SortedDictionary<LogId, LogDigest> _rows = [];
    private readonly PriorityQueue<Signal, TimeSpan> _timers = new();
    private readonly TopicRef _topic;
    private SimulatedKeys _keys;
    private TopicReplica _machine = null!;
    private long _generation;
    private long _calls;

    public ReplicaRig()
        : this(Name, new(0))
    {
    }

    public ReplicaRig(TopicRef topic, SimulatedKeys keys)
    {
        (_topic, _keys) = (topic, keys);
        Done(_store.JoinAsync(topic, null, default));
        Restart();
    }

    public IEntryStore Store => _store;

    /// <summary>What a new machine would start from.</summary>
    public TopicRecord Stored => Done(_store.LoadAsync(_topic, _generation, default));

    /// <summary>What the next machine gets.</summary>
    public GossipOptions Options { get; set; } = new() { Network = "test" };

    /// <summary>The random numbers of the next machine, which name its incarnations.</summary>
    public Func<ulong> Draw { get; set; } = () => 7;

    /// <summary>The period whose entries the next machine needs; null for all entries.</summary>
    public NeededPeriod? Needed { get; set; }

    /// <summary>The members that the next machine remembers, and has not met yet.</summary>
    public IEnumerable<Did> AwaitedMembers { get; set; } = [];

    /// <summary>Set it to make the next machine ask whether it may continue its logs.</summary>
    public RollbackRisk? RollbackRisk { get; set; }

    /// <summary>What the node knows. The machine learns a costly fact only when it asks.</summary>
    public TopicFacts Facts { get; set; } = new();

    /// <summary>The costly facts for which each step has asked.</summary>
    public List<CostlyFacts> Asked { get; } = [];

    public long UnixMilliseconds { get; set; } = 1;

    /// <summary>The pull requests that it has accepted.</summary>
    public List<Effect.ServePull> Served { get; } = [];

    /// <summary>Who may read, as this node last told its sessions.</summary>
    public ReadAccess Readers { get; private set; } = ReadAccess.Nobody;

    /// <summary>What people see of it.</summary>
    public StatusView.Delivery? Seen { get; private set; }

    /// <summary>The topic's policy, as people see it.</summary>
    public PolicyView? Policy { get; private set; }

    /// <summary>How its entries travel, as it was last asked.</summary>
    public ImmutableArray<LaneView> Lanes { get; private set; } = [];

    /// <summary>What was asked and refused, by code.</summary>
    public List<string> Declined { get; } = [];

    /// <summary>The entries whose restored payloads it warned about.</summary>
    public List<EntryId> Restored { get; } = [];

    public List<TopicCommit> Commits { get; } = [];

    /// <summary>Everything that this node wrote.</summary>
    public List<Entry> Written { get; } = [];

    public SortedDictionary<RefusalCode, int> Refused { get; } = [];

    public Dictionary<Counter, long> Counted { get; } = [];

    /// <summary>
    /// How many signals took effect; a machine that asks for ever makes it throw.
    /// </summary>
    public int Steps { get; private set; }

    public Hash Root => LogDigest.Root(_rows.Values);

    /// <summary>Everything that it told its siblings.</summary>
    public List<Signal> Told { get; } = [];

    public long? ClosedAt(LogId log) => _rows.GetValueOrDefault(log)?.ClosedAt;

    public IReadOnlyList<Dot> Delivered => [.. Entries.Select(e => e.Dot)];

    /// <summary>The same, as a reader gets them.</summary>
    public IReadOnlyList<Entry> Entries =>
    [
        .. Done(_store.ReadDeliveredAsync(
            _topic.Id, 0, int.MaxValue, int.MaxValue, default))
            .Select(d => d.Entry),
    ];

    /// <summary>The policy entries and rotations that it has stored.</summary>
    public List<Entry> PolicyEntries { get; } = [];

    /// <summary>The digests that it shows to peers.</summary>
    public IEnumerable<LogDigest> Rows => _rows.Values;

    /// <summary>The delivered entries that are marked late.</summary>
    public IReadOnlyList<Dot> Late =>
    [
        .. Done(_store.ReadDeliveredAsync(_topic.Id, 0, int.MaxValue, int.MaxValue, default))
            .Where(d => d.IsLate).Select(d => d.Entry.Dot),
    ];

    /// <summary>How many entries a reader is told to have missed before each one.</summary>
    public IReadOnlyList<long> Missed =>
    [
        .. Done(_store.ReadDeliveredAsync(_topic.Id, 0, int.MaxValue, int.MaxValue, default))
            .Select(d => d.Missed?.Count ?? 0),
    ];

    /// <summary>A new machine from the store alone.</summary>
    public void Restart()
    {
        var record = Done(_store.LoadAsync(_topic, ++_generation, default));
        var self = new LocalNode(_keys.Self, 1, "test", "");
        _rows.Clear();
        _machine = new(record, self, _keys, Options, Draw)
        {
            Needed = Needed,
            AwaitedMembers = AwaitedMembers,
            RollbackRisk = RollbackRisk,
        };
        Tell(new Signal.Started());
        Tell(new Signal.Subscribed(Peer, _keys.Self, _topic.Id, true));
    }

    /// <summary>Starts another node's machine from this store.</summary>
    public void RestartAs(SimulatedKeys keys)
    {
        _keys = keys;
        Restart();
    }

    public void Announce(params Entry[] entries) => Tell(new Signal.Received(
        Peer, Some.Author(9), new GossipMessage.Announcement(_topic.Id, [.. entries], []), 1));

    public void Announce(ClosureProof proof) => Tell(new Signal.Received(
        Peer, Some.Author(9), new GossipMessage.Announcement(_topic.Id, [], [proof]), 1));

    public void Publish(string text) => Tell(new Signal.Publish(
        _topic.Id, new(++_calls), [new Payload(System.Text.Encoding.UTF8.GetBytes(text))]));

    public void Govern(PolicyCommand wish) =>
        Tell(new Signal.Govern(_topic.Id, new(++_calls), wish));

    public void Say(GossipMessage message) =>
        Tell(new Signal.Received(Peer, Some.Author(9), message, 1));

    public void Erase(Entry entry) =>
        Tell(new Signal.Erase(_topic.Id, new(++_calls), entry.Dot, entry.Id));

    /// <summary>This node's key is replaced.</summary>
    public void Rotate(SimulatedKeys successor) =>
        Tell(new Signal.Rotate(_topic.Id, new(++_calls), successor));

    /// <summary>An entry of an author who may well be two-faced.</summary>
    public static Entry Write(
        SimulatedKeys author, long seq, Entry? prev, string text, params CausalDependency[] clock)
    {
        var list = EntryFormat.EncodePayloads(
            [new Payload(System.Text.Encoding.UTF8.GetBytes(text))]);
        return Write(author, seq, prev, list, isEnd: false, clock);
    }

    /// <summary>The entry that ends a log.</summary>
    public static Entry WriteEnd(SimulatedKeys author, long seq, Entry? prev) =>
        Write(author, seq, prev, [], isEnd: true, []);

    private static Entry Write(
        SimulatedKeys author,
        long seq,
        Entry? prev,
        byte[] list,
        bool isEnd,
        CausalDependency[] clock)
    {
        var header = new Header
        {
            Network = "test",
            Topic = TopicId.OfPublic(Name),
            Log = new(author.Self, 1, InvitationId.None),
            Seq = seq,
            Prev = prev?.Id ?? EntryId.None,
            Clock = [.. clock],
            Time = 1,
            PayloadCount = isEnd ? 0 : 1,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
            IsEnd = isEnd,
        };
        var bytes = EntryFormat.Encode(header);
        var id = EntryId.Of(bytes);
        return new(new(header, id, bytes, author.Sign(id)), list);
    }

    /// <summary>Since the node began.</summary>
    public TimeSpan Now { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Lets time pass, and fires the timers that are due by then.</summary>
    public void Pass(TimeSpan time)
    {
        Now += time;
        while (_timers.TryPeek(out _, out var due) && due <= Now)
        {
            Tell(_timers.Dequeue());
        }
    }

    /// <summary>The headers that it has asked its store for.</summary>
    public List<Effect.LoadHeaders> Loads { get; } = [];

    /// <summary>Whether the answers to <see cref="Loads"/> are held back.</summary>
    public bool HoldsLoads { get; set; }

    /// <summary>Commits wait until this is false again.</summary>
    public bool IsDiskBusy
    {
        get;
        set
        {
            field = value;
            while (!value && _waiting.TryDequeue(out var commit))
            {
                Commit(commit);
                Tell(new Signal.Stored(commit.Topic, commit.Number));
            }
        }
    }

    public void Tell(Signal signal)
    {
        _signals.Enqueue(signal);
        while (_signals.TryDequeue(out var next) || (!HoldsLoads && _loads.TryDequeue(out next)))
        {
            Assert.True(++Steps < 100_000, $"no end: {next}");
            var now = new ClockReading(Now, UnixMilliseconds);
            Inform(default, now);
            Asked.Add(_machine.FindNeededFacts(next, now));
            Inform(Asked[^1], now);
            _machine.Handle(next, now, _outbox);
            foreach (var effect in _outbox.Drain())
            {
                Perform(effect);
            }
        }
    }

    private void Inform(CostlyFacts asked, ClockReading now) => _machine.Handle(
        new Signal.FactsChanged(Facts with
        {
            AcceptsGaps = asked.Gaps && Facts.AcceptsGaps,
            IsUnused = asked.Use && Facts.IsUnused,
            IsTimeUnknown = asked.Claims && Facts.IsTimeUnknown,
            Handled = asked.Claims ? Facts.Handled : [],
        }),
        now,
        _outbox);

    private void Perform(Effect effect)
    {
        if (effect is Effect.Tell(var told))
        {
            Told.Add(told);
        }

        switch (effect)
        {
            case Effect.Show(StatusView.Delivery seen):
                Seen = seen;
                break;
            case Effect.Show(StatusView.Policy policy):
                Policy = policy.Said;
                break;
            case Effect.After(var delay, var signal):
                _timers.Enqueue(signal, Now + delay);
                break;
            case Effect.ServePull serve:
                Served.Add(serve);
                break;
            case Effect.ShowLanes(_, var lanes):
                Lanes = lanes;
                break;
            case Effect.Decline(_, var code, _):
                Declined.Add(code);
                break;
            case Effect.ReportRestored restored:
                Restored.AddRange(restored.Entries);
                break;
            case Effect.Refuse(var code, _):
                Refused[code] = Refused.GetValueOrDefault(code) + 1;
                break;
            case Effect.Count(var counter, var amount):
                Counted[counter] = Counted.GetValueOrDefault(counter) + amount;
                break;
            case Effect.Persist(var commit) when IsDiskBusy:
                _waiting.Enqueue(commit);
                break;
            case Effect.Persist(var commit):
                Commit(commit);
                _signals.Enqueue(new Signal.Stored(commit.Topic, commit.Number));
                break;
            case Effect.LoadHeaders load:
                Loads.Add(load);
                (HoldsLoads ? _loads : _signals)
                    .Enqueue(Done(StoreEffects.PerformAsync(_store, effect, default))!);
                break;
            case Effect.LookUpHeaders or Effect.LookUpErasures or Effect.LoadErasures
                or Effect.ReadErasurePage:
                _signals.Enqueue(Done(StoreEffects.PerformAsync(_store, effect, default))!);
                break;
            case Effect.Tell(Signal.Advanced(_, var digest)):
                _rows[digest.Log] = digest;
                break;
            case Effect.Tell(Signal.AllAdvanced(_, var digests)):
                digests.Values.ToList().ForEach(row => _rows[row.Log] = row);
                break;
            case Effect.Tell(Signal.Withdrawn(_, var log)):
                _rows.Remove(log);
                break;
            case Effect.Tell(Signal.TopicCarried carried):
                Readers = carried.Readers;
                break;
        }
    }

    private void Commit(TopicCommit commit)
    {
        Written.AddRange(commit.Entries.Where(e => e.Header.Log.Author.Equals(_keys.Self)));
        Commits.Add(commit);
        PolicyEntries.AddRange(commit.Policies);
        Done(_store.CommitAsync(commit, _generation, default));
    }

    private static T Done<T>(Task<T> task) => task.IsCompletedSuccessfully
        ? task.Result
        : throw new InvalidOperationException("The memory store answers at once.");

    private static void Done(Task task) => Assert.True(task.IsCompletedSuccessfully);
}
