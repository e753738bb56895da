using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Clocks;
using Gossip.Actors.Protocol.Fitness;

namespace Gossip.Simulation.Scenarios;

/// <summary>What one run of a simulated node keeps in memory beside its state machines.</summary>
internal sealed class SimulatedProcess
{
    private readonly Cluster _cluster;
    private readonly ClockJudge _judge = new();
    private PauseHistory _pauses = new();
    private ClockReading? _lastStep;
    private bool _hasRolledBack;

    public SimulatedProcess(Cluster cluster, SimulatedNode node, AccidentLedger ledger)
    {
        (_cluster, Node) = (cluster, node);
        Withdrawals = new(this);
        Schedules = node.Options.Members.Contains(node.Did) ? new(this, ledger) : null;
    }

    public SimulatedNode Node { get; }

    public Mutation Mutation => _cluster.Mutation;

    public SimulatedWithdrawals Withdrawals { get; }

    /// <summary>Null on a site.</summary>
    public SimulatedSchedules? Schedules { get; }

    public MemberContact Contact { get; private set; } = new();

    public ClockReading Now => new(_cluster.Time.Now, Node.Clock.UnixMilliseconds);

    public ClockVerdict Clock => _judge.Judge(Now);

    public bool IsRestored => _hasRolledBack;

    public bool IsRunning => Node.IsWhole && !Node.IsFrozen;

    /// <param name="asksPeers">False for a snapshot with memory, which never starts.</param>
    public void Start(bool asksPeers)
    {
        var stored = Node.Topics.Select(topic => topic.Id).ToHashSet();
        Node.ReadFacts =
            () => new() { Peers = Node.Record.Peers.All, IsRecovering = _hasRolledBack };
        var guards = asksPeers && Mutation is not UnconfirmedLogs;
        Node.RiskOf = topic => guards && stored.Contains(topic) ? new() : null;
        Contact = Contact with { ResumedAt = Now.Elapsed };
        Node.Start();
    }

    /// <summary>Performs the effects that the runtime of a real node performs.</summary>
    public void Perform(Effect effect)
    {
        switch (effect)
        {
            case Effect.Tell(var signal and (Signal.PeerUp or Signal.PeerDown)):
                Contact = Contact.After(signal, Now.Elapsed);
                break;
            case Effect.Show(StatusView.Peers peers) when Mutation is not UnwitnessedClock:
                var witnesses = ClockJudge.WitnessesAmong(peers.Connected, Node.Did, Node.Options);
                _judge.SetWitnesses(witnesses, Now);
                break;
            case Effect.ReportRollback:
                _hasRolledBack = true;
                break;
            case Effect.RepublishReturned returned:
                Withdrawals.Returned.Enqueue(returned);
                break;
        }
    }

    public void Step()
    {
        if (_lastStep is { } last)
        {
            _pauses = _pauses.After(last, Now);
        }

        _lastStep = Now;
        Contact = Contact.After(_pauses);
        Schedules?.Step();
        Withdrawals.Step();
    }

    /// <summary>Lets time pass until the messages are stored; null if they are refused.</summary>
    public Receipt? Publish(TopicId topic, params Payload[] messages)
    {
        var (call, record) = (Node.Publish(topic, null, messages), Node.Record);
        var hasEnded = _cluster.RunUntil(
            TimeSpan.FromSeconds(2.5),
            () => record.Receipts.ContainsKey(call) || record.Failed.Contains(call));
        Broken.Unless(hasEnded, $"node {Node.Number} has made a publish wait for too long");
        return record.Receipts.TryGetValue(call, out var receipts) ? receipts[0] : null;
    }
}
