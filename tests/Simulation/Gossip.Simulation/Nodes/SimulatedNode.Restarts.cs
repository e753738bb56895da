using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Peers.Scoring;
using Gossip.Actors.Protocol.Replication;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Storage;

namespace Gossip.Simulation;

/// <content>
/// What the runtime's supervisor does: a machine that fails comes back after a while, as a new
/// generation that knows only what the store holds, while its siblings state their facts again.
/// </content>
internal sealed partial class SimulatedNode
{
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Healthy = TimeSpan.FromSeconds(30);

    private readonly HashSet<TopicId> _uncertain = [];

    /// <summary>What each topic last said of its readers: whoever comes later hears it.</summary>
    private readonly Dictionary<TopicId, Signal.TopicCarried> _carried = [];

    private readonly Dictionary<MachineId, (TimeSpan Born, TimeSpan Next)> _backoffs = [];

    /// <summary>Every machine that should run does.</summary>
    public bool IsWhole => IsUp && Fixtures.All(id => _inboxes.Find(id) is not null);

    /// <summary>The machines that this node should always have.</summary>
    public IEnumerable<MachineId> Fixtures =>
    [
        new MachineId.PeerBook(), new MachineId.VersionVectors(), new MachineId.AntiEntropy(),
        new MachineId.Reputation(),
        .. _cluster.Shape.Forgets ? [new MachineId.Retention()] : Array.Empty<MachineId>(),
        .. Options.Discovery.Exchange ? [new MachineId.PeerExchange()] : Array.Empty<MachineId>(),
        .. Topics.Select(t => new MachineId.Topic(t.Id)),
    ];

    /// <summary>Something in this machine broke: it ends, and comes back.</summary>
    public void Fail(MachineId id)
    {
        if (IsUp && _inboxes.Find(id) is { } inbox)
        {
            Fail(inbox, new InvalidOperationException("a fault put in on purpose"));
        }
    }

    private void Fail(Inbox inbox, Exception fault)
    {
        if (!IsUp || !inbox.IsAlive)
        {
            return;
        }

        _inboxes.Remove(inbox);
        foreach (var (link, bytes) in inbox.Owed.Debts)
        {
            GiveBack(link, bytes);
        }

        inbox.Waiting.ToList().ForEach(Undeliverable);
        switch (inbox.Id)
        {
            case MachineId.Session(var link):
                _inboxes.Tell(new Signal.PeerDown(link, "a fault on this side"));
                EndLink(link, inbox);
                break;
            case MachineId.Topic(var topic):
                FailAll(t => t == topic);
                if (fault is StoreException { OutcomeUnknown: true })
                {
                    _uncertain.Add(topic);
                }

                goto default;
            default:
                ReviveLater(inbox.Id);
                break;
        }

        Drain();
    }

    private void ReviveLater(MachineId id)
    {
        var (born, backoff) = _backoffs.GetValueOrDefault(id, (_cluster.Time.Now, BackoffMin));
        backoff = _cluster.Time.Now - born > Healthy ? BackoffMin : backoff;
        _backoffs[id] = (born, backoff * 2 < BackoffMax ? backoff * 2 : BackoffMax);
        var generation = Generation;
        _cluster.Time.In(backoff, () =>
        {
            if (IsUp && Generation == generation)
            {
                Revive(id);
            }
        });
    }

    private void Revive(MachineId id)
    {
        _cluster.Sometimes.Reach(Rarity.MachineRestarted);
        _backoffs[id] = (_cluster.Time.Now, _backoffs[id].Next);
        if (id is MachineId.Topic(var topic))
        {
            Carry(Topics.Single(t => t.Id == topic));
        }
        else
        {
            Begin(id, MachineOf(id));
        }

        _inboxes.TellAll(other => !other.Equals(id), new Signal.ResendState());
        Drain();
    }

    private IStateMachine MachineOf(MachineId id) => id switch
    {
        MachineId.PeerBook => new PeerBook(_self!, Options, _cluster.Draw.Child(), []),
        MachineId.PeerExchange => new PeerExchange(
            _self!, _signer, Options, _cluster.Draw.Child(), Record.SavedPeers),
        MachineId.VersionVectors => new VersionVectors(_self!, Options),
        MachineId.AntiEntropy => new AntiEntropyMachine(Options, _cluster.Draw.Child()),
        MachineId.Reputation => Remembering(),
        MachineId.Retention => new Retention(Options),
        _ => throw new ArgumentOutOfRangeException(nameof(id), id, "made elsewhere"),
    };

    private Reputation Remembering()
    {
        var now = new ClockReading(_cluster.Time.Now, Clock.UnixMilliseconds);
        return new(Done(Disk.Store.ExclusionsAsync(default)), Options.Reputation, now);
    }

    private void Begin(MachineId id, IStateMachine stateMachine, long generation = 0)
    {
        var inbox = _inboxes.Add(id, _cluster.Mutation.Wrap(id, stateMachine), generation);
        _inboxes.Tell(inbox, new Signal.Started());
        if (id is MachineId.VersionVectors or MachineId.Session or MachineId.Retention)
        {
            foreach (var (topic, name) in Topics)
            {
                _inboxes.Tell(
                    inbox,
                    _carried.GetValueOrDefault(topic) ?? new Signal.TopicCarried(topic, name));
            }
        }
        else if (id is MachineId.Topic && _restrictions is { } restrictions)
        {
            _inboxes.Tell(inbox, restrictions);
        }
    }

    /// <summary>From the store alone. After a commit that may have happened: a new log.</summary>
    private void Carry(TopicRef topic)
    {
        var id = new MachineId.Topic(topic.Id);
        if (_inboxes.Find(id) is not null)
        {
            return;
        }

        try
        {
            var record = Disk.Load(topic) with { Redundancy = _cluster.Shape.Redundancy };
            record = _uncertain.Contains(id.Id) ? EarlyPushMark.WithoutOpenLogs(record) : record;
            _inboxes.Tell(
                new Signal.TopicCarried(topic.Id, topic.Name) { Readers = ReadAccess.Nobody });
            var replica = new TopicReplica(record, _self!, _signer, Options, DrawIncarnation)
            {
                RollbackRisk = RiskOf(topic.Id),
            };
            Begin(id, replica, Disk.GenerationOf(id.Id));
        }
        catch (StoreException)
        {
            ReviveLater(id);
        }
    }

    /// <summary>Who waits for an answer is told that there will be none.</summary>
    private void FailAll(Func<TopicId, bool> which)
    {
        foreach (var (call, _) in _publishing.Where(p => which(p.Value)).ToArray())
        {
            _publishing.Remove(call);
            Record.Failed.Add(new(call));
        }
    }

    private void Undeliverable(Signal signal)
    {
        switch (signal)
        {
            case Signal.Received(var link, _, _, var bytes):
                GiveBack(link, bytes);
                break;
            case Signal.Govern(_, var governed, _):
                _publishing.Remove(governed.Number);
                Record.Failed.Add(governed);
                break;
            case Signal.Publish { Call: var call }:
                _publishing.Remove(call.Number);
                Record.Failed.Add(call);
                break;
        }
    }
}
