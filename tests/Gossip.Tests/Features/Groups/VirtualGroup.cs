using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Simulation;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Groups;

/// <summary>
/// Runs the workers of one group over many messages in virtual time, and checks the order of each
/// key. All nodes hold the same log, so this is far quicker than the simulator's scenarios.
/// </summary>
internal sealed class VirtualGroup(ConsumerGroupOptions? options = null)
{
    public static readonly GroupId Id = new(TopicId.OfPublic(new("orders")), "shop");

    private static readonly LogKey Log = LogKey.Of(Some.Log(1));

    private readonly ConsumerGroupOptions _options = options ?? new();
    private readonly List<GroupEntry> _entries = [];
    private readonly List<int> _firstOfEntries = [];
    private readonly Dictionary<string, Message> _lastOfKeys = [];
    private int _processes;

    /// <summary>
    /// Returns how long an attempt takes, and how it ends. Null ends the process.
    /// </summary>
    public Func<Message, (double Seconds, DeliveryOutcome? Outcome)> Handler { get; set; } =
        _ => (0.001, DeliveryOutcome.Handled);

    public VirtualTime Time { get; } = new();

    public List<Message> Messages { get; } = [];

    public List<Node> Nodes { get; } = [];

    public EntryCache.Budget Budget { get; init; } = new(EntryCache.Budget.BytesMax);

    public long Attempts { get; private set; }

    public int PagesRead { get; private set; }

    public bool IsFinished => Messages.TrueForAll(message => message.FinishedAt is not null);

    public IEnumerable<Message> DeadLetters => Messages.Where(m => m.DeadLetter is not null);

    /// <summary>Returns keys that all belong to one bucket.</summary>
    public static string[] KeysOfOneBucket(int count) =>
    [
        .. Enumerable.Range(0, int.MaxValue).Select(number => $"k{number}")
            .Where(key => Buckets.HashOf(key) % Buckets.Count == 0).Take(count),
    ];

    public void Publish(IEnumerable<string?> keys, int perEntry = 50, int bytes = 1)
    {
        foreach (var chunk in keys.Chunk(perEntry))
        {
            var seq = _entries.Count + 1;
            _firstOfEntries.Add(Messages.Count);
            foreach (var (index, key) in chunk.Index())
            {
                var before = key is null ? null : _lastOfKeys.GetValueOrDefault(key);
                Messages.Add(_lastOfKeys[key ?? ""] = new(key, new(seq, index), before));
            }

            var header = Some.Header(Some.Log(1), seq) with { PayloadCount = chunk.Length };
            var payloads = PayloadCodec.Encode(Array.ConvertAll(chunk, key => new Payload(
                new byte[bytes], key is null ? [] : [new(Buckets.KeyHeader, key)])));
            var id = new EntryId(new((ulong)seq << 12, 0, 0, 0));
            _entries.Add(new(seq, Log, new(new(header, id, default, default), payloads)));
        }

        Nodes.ForEach(node => node.Tell(new GroupSignal.Grown(Id, _entries.Count)));
    }

    /// <summary>Starts a node with a new key, and with what another has stored.</summary>
    public Node Start(GroupState? stored = null)
    {
        var node = new Node(this, new(++_processes));
        node.Tell(new GroupSignal.Restored(Id, Stored(stored ?? GroupState.None)));
        foreach (var other in Nodes)
        {
            other.Connect(node);
            node.Connect(other);
        }

        Nodes.Add(node);
        node.Join();
        return node;
    }

    public void Run(double seconds, Func<bool>? until = null)
    {
        var end = Time.Now + TimeSpan.FromSeconds(seconds);
        while (Time.Now < end && until?.Invoke() != true)
        {
            Time.RunUntil(Time.Now + TimeSpan.FromSeconds(Math.Min(seconds, 0.5)), () => false);
        }
    }

    private static GroupState Stored(GroupState state) =>
        GroupStatusFormat.DecodeStored(GroupStatusFormat.EncodeStored(state))!;

    private Message MessageOf(GroupDelivery delivery) =>
        Messages[_firstOfEntries[(int)delivery.Entry.Position - 1] + delivery.Index];

    private GroupPage Read(GroupEffect.Read read)
    {
        PagesRead++;
        var bytes = 0L;
        ImmutableArray<GroupEntry> page =
        [
            .. _entries.Skip((int)read.Position).Take(read.EntriesMax)
                .TakeWhile((entry, i) => (bytes += entry.Entry.Size) <= read.BytesMax || i == 0),
        ];
        return new(read.Position, read.Position + page.Length, page);
    }

    private long Locate(GroupEffect.Locate locate) => MessageFrontier
        .Of(new MessageRange(Log, new(1, 0), new(_entries.Count + 1, 0), locate.Buckets))
        .Except(locate.Progress).Ranges.Select(range => range.From.Seq - 1)
        .FirstOrDefault(_entries.Count);

    internal sealed class Message(string? key, MessageSlot slot, Message? before)
    {
        public string? Key => key;

        public MessageSlot Slot => slot;

        /// <summary>The previous message of its key.</summary>
        public Message? Before => before;

        /// <summary>The number of its last attempt, as the worker has told it.</summary>
        public int Attempt { get; set; }

        public TimeSpan? FinishedAt { get; set; }

        public string? DeadLetter { get; set; }
    }

    internal sealed class Node(VirtualGroup group, SimulatedKeys keys)
    {
        private static readonly CallId LeaveCall = new(1);

        private readonly Outbox _outbox = new();
        private readonly Dictionary<Link, Node> _peers = [];
        private readonly GroupCoordinator _machine =
            new(new(keys.Self, 0, "", ""), keys, new Draw(group._processes).Number)
            {
                Budget = group.Budget,
            };

        private bool _isLeaving;

        public bool IsUp { get; private set; } = true;

        public GroupView View { get; private set; } = new(Id, GroupState.None, [], default);

        private Link Link { get; } = new(group._processes);

        private Did Did => keys.Self;

        public void Leave()
        {
            _isLeaving = true;
            Tell(new GroupCall.Leave(Id, LeaveCall, TimeSpan.FromSeconds(15)));
        }

        public void Kill()
        {
            IsUp = false;
            group.Nodes.Remove(this);
            group.Nodes.ForEach(other => other.Tell(new Signal.PeerDown(Link, "")));
        }

        public void Tell(Signal signal)
        {
            if (IsUp)
            {
                var now = group.Time.Now;
                _machine.Handle(signal, new(now, 1_000_000 + (long)now.TotalMilliseconds), _outbox);
                Array.ForEach(_outbox.Drain(), Perform);
            }
        }

        public void Connect(Node other)
        {
            _peers[other.Link] = other;
            Tell(new Signal.Subscribed(other.Link, other.Did, Id.Topic, true)
            {
                TakesPartInGroups = true,
            });
        }

        public void Join()
        {
            Tell(new GroupCall.Join(Id, default, group._options.ToSettings(Did)));
            Tell(new GroupSignal.Grown(Id, group._entries.Count));
            for (var i = 0; i < group._options.MaxConcurrency; i++)
            {
                Fetch();
            }
        }

        private void Perform(Effect effect)
        {
            switch (effect)
            {
                case Effect.Tell(Signal.Send(var link, GossipMessage.GroupReport report)):
                    var received = new Signal.Received(Link, Did, report, 0);
                    Later(0.001, () => _peers[link].Tell(received));
                    break;
                case Effect.After(var delay, var signal):
                    Assert.True(delay > TimeSpan.Zero);
                    group.Time.In(delay, () => Tell(signal));
                    break;
                case GroupEffect.Changed(var view):
                    View = view;
                    break;
                case GroupEffect.Flush(_, var version):
                    Later(0.002, () => Tell(new GroupSignal.Flushed(Id, version)));
                    break;
                case GroupEffect.Locate locate:
                    Answer(() => new GroupSignal.Located(Id, locate.Request, group.Locate(locate)));
                    break;
                case GroupEffect.Read read:
                    Answer(() => new GroupSignal.PageRead(Id, read.Request, group.Read(read)));
                    break;
                case GroupEffect.Watch(_, var after) when after < group._entries.Count:
                    Answer(() => new GroupSignal.Grown(Id, group._entries.Count));
                    break;
                case GroupEffect.WriteDeadLetter(_, var delivery, var error):
                    var message = group.MessageOf(delivery);
                    (message.DeadLetter, message.FinishedAt) = (error, group.Time.Now);
                    Answer(() => new GroupCall.Settle(Id, default, [new(delivery.Token, default)]));
                    break;
                case GroupEffect.Fetched(_, var batch):
                    Later(0, batch.IsEmpty ? Fetch : () => Handle(batch));
                    break;
                case GroupEffect.Done(var call, _) when call == LeaveCall:
                    Later(0, Kill);
                    break;
                case Effect.Refuse(_, var detail):
                    Assert.Fail(detail);
                    break;
            }
        }

        private void Fetch()
        {
            if (!_isLeaving)
            {
                Tell(new GroupCall.Fetch(Id, default, 256, TimeSpan.FromHours(1))
                {
                    IsForHandler = true,
                });
            }
        }

        /// <summary>As in the library, a batch ends at a failure or after 10 ms.</summary>
        private void Handle(ImmutableArray<GroupDelivery> batch)
        {
            var (spent, outcome) = (0.0, (DeliveryOutcome?)DeliveryOutcome.Handled);
            List<Settlement> settlements = [];
            while (settlements.Count < batch.Length && spent < 0.01
                && outcome == DeliveryOutcome.Handled)
            {
                var delivery = batch[settlements.Count];
                var message = group.MessageOf(delivery);
                Assert.True(message.Before is null || message.Before.FinishedAt is not null);
                group.Attempts++;
                message.Attempt = delivery.Attempt;
                (var seconds, outcome) = group.Handler(message);
                spent += seconds;
                message.FinishedAt ??= outcome == DeliveryOutcome.Handled
                    ? group.Time.Now + TimeSpan.FromSeconds(spent)
                    : null;
                settlements.Add(new(delivery.Token, outcome ?? default, "It has failed."));
            }

            var last = settlements[^1];
            settlements.RemoveAt(settlements.Count - 1);
            settlements.AddRange(batch.Skip(settlements.Count + 1)
                .Select(rest => new Settlement(rest.Token, DeliveryOutcome.Returned)));
            if (outcome is null)
            {
                Later(spent, Kill);
                return;
            }

            if (spent > 0.05)
            {
                ImmutableArray<Settlement> others = [.. settlements];
                Later(0.05, () => Tell(new GroupCall.Settle(Id, default, others)));
                settlements.Clear();
            }

            Later(spent, () =>
            {
                var all = settlements.Append(last).OrderBy(settlement => settlement.Token);
                Tell(new GroupCall.Settle(Id, default, [.. all]));
                Fetch();
            });
        }

        private void Answer(Func<Signal> signal) => Later(0.001, () => Tell(signal()));

        private void Later(double seconds, Action action) =>
            group.Time.In(TimeSpan.FromSeconds(seconds), () =>
            {
                if (IsUp)
                {
                    action();
                }
            });
    }
}
