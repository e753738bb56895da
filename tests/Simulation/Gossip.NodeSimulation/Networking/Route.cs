namespace Gossip.NodeSimulation;

/// <summary>
/// One direction between two machines. Packets arrive in order. During a partition they wait,
/// because TCP sends them again until they arrive.
/// </summary>
internal sealed class Route(EventLoop loop, Trace trace, long seed, string name)
{
    private readonly Dice _dice = new(seed, name);
    private readonly Queue<Action> _packets = [];
    private int _overdue;
    private int _cuts;

    /// <summary>The time that a packet takes in addition to the usual 1 to 3 ms.</summary>
    public TimeSpan Delay { get; set; }

    public bool IsCut => _cuts > 0;

    public void Send(Action arrive)
    {
        trace.AddToDigest(name);
        _packets.Enqueue(arrive);
        loop.Schedule(Delay + _dice.Seconds(0.001, 0.003).Seconds(), () =>
        {
            _overdue++;
            DeliverOverdue();
        });
    }

    public void Cut() => _cuts++;

    public void Heal()
    {
        _cuts--;
        DeliverOverdue();
    }

    private void DeliverOverdue()
    {
        for (; _overdue > 0 && !IsCut; _overdue--)
        {
            _packets.Dequeue()();
        }
    }
}
