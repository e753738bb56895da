using Gossip.Actors.Node.Sessions;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>One machine, the signals that wait for it, and the bytes it owes to readers.</summary>
internal sealed class Inbox(MachineId id, IStateMachine stateMachine, long generation)
{
    public MachineId Id => id;

    public IStateMachine StateMachine => stateMachine;

    /// <summary>The store refuses commits of older ones.</summary>
    public long Generation => generation;

    public Queue<Signal> Waiting { get; } = [];

    /// <summary>The machine runs; if not, another may have taken its place.</summary>
    public bool IsAlive { get; internal set; } = true;

    internal OwedBytes Owed { get; } = new();
}

/// <summary>
/// Who goes next in one node? Each machine hears its signals in the order they were told; which
/// machine goes next is drawn, as threads would race.
/// </summary>
internal sealed class Inboxes(Draw draw, Action<Signal> deadLetter)
{
    private readonly Dictionary<MachineId, Inbox> _all = [];
    private readonly List<Inbox> _ready = [];

    public IEnumerable<Inbox> All => _all.Values;

    public Inbox Add(MachineId id, IStateMachine stateMachine, long generation)
    {
        var inbox = new Inbox(id, stateMachine, generation);
        _all.Add(id, inbox);
        return inbox;
    }

    public Inbox? Find(MachineId id) => _all.GetValueOrDefault(id);

    public void Remove(Inbox inbox)
    {
        inbox.IsAlive = false;
        _all.Remove(inbox.Id);
        _ready.Remove(inbox);
    }

    public void Clear()
    {
        _all.Values.ToList().ForEach(inbox => inbox.IsAlive = false);
        _all.Clear();
        _ready.Clear();
    }

    public void Tell(Signal signal)
    {
        var (some, everyone) = Routing.Of(signal);
        foreach (var id in some)
        {
            Tell(Find(id), signal);
        }

        if (everyone != Routing.Everyone.Nobody)
        {
            TellAll(id => IsMeant(id, everyone), signal);
        }
    }

    public void TellAll(Func<MachineId, bool> which, Signal signal)
    {
        foreach (var inbox in _all.Values.Where(i => which(i.Id)).ToArray())
        {
            Tell(inbox, signal);
        }
    }

    public void Tell(Inbox? inbox, Signal signal)
    {
        if (inbox is not { IsAlive: true })
        {
            deadLetter(signal);
            return;
        }

        inbox.Waiting.Enqueue(signal);
        if (inbox.Waiting.Count == 1)
        {
            _ready.Add(inbox);
        }
    }

    public bool TryTake(out Inbox inbox, out Signal signal)
    {
        (inbox, signal) = (null!, null!);
        if (_ready.Count == 0)
        {
            return false;
        }

        var index = draw.Random.Next(_ready.Count);
        inbox = _ready[index];
        signal = inbox.Waiting.Dequeue();
        if (inbox.Waiting.Count == 0)
        {
            _ready.RemoveAt(index);
        }

        return true;
    }

    private static bool IsMeant(MachineId id, Routing.Everyone everyone) => everyone switch
    {
        Routing.Everyone.Topics => id is MachineId.Topic,
        Routing.Everyone.Sessions => id is MachineId.Session,
        _ => false,
    };
}
