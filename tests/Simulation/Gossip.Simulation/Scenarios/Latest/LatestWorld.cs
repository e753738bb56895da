using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A cluster with an owned latest-value topic. Node 0 owns it, node 1 may be revoked or fork its
/// log, node 2 only reads, and the others write. Two more nodes are added: a relay that has not
/// opted in and keeps only a few entries, and a node that joins at the very end.
/// </summary>
internal sealed class LatestWorld
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Trial _trial;

    public LatestWorld(Trial trial)
    {
        _trial = trial;
        Cluster = trial.In(new(new()
        {
            Nodes = Math.Max(4, trial.Nodes) + 2,
            Seed = trial.Seed,
            Mutation = trial.Mutation,
            Topics = [],
            Forgets = true,
            DialsOf = node => Enumerable.Range(0, node),
            Tune = options => options with
            {
                Times = options.Times with { RedialMax = 3 * Tick },
                Retention = new() { SweepInterval = 3 * Tick, Grace = TimeSpan.Zero },
            },
        }));
        Topic = PolicyChanges.Found(Cluster);
        Ledger = new(Cluster, Topic);
        var relay = Cluster.Nodes[^2];
        relay.Options = relay.Options with
        {
            Retention = relay.Options.Retention with { TopicBytesMax = 2048 },
        };
        Members =
        [
            .. Cluster.Nodes.Remove(relay).Select(node =>
                new SimulatedLatest(Cluster, node, Topic) { ClockError = DrawClockError() }),
        ];
        Members.ForEach(member => member.OptIn());
        Members[..^2].ForEach(member => member.Node.Start());
        relay.Start();
        foreach (var node in Cluster.Nodes[1..])
        {
            Cluster[0].Govern(Topic, new PolicyCommand.Invite(node.Did, node.Number != 2, 0, ""));
        }

        RunFor(TimeSpan.FromSeconds(2));
    }

    public Cluster Cluster { get; }

    public TopicRef Topic { get; }

    public LatestLedger Ledger { get; }

    /// <summary>The nodes that have opted in. The last two have not been started.</summary>
    public List<SimulatedLatest> Members { get; }

    /// <summary>Whether clocks differ by less than the time for which deletions are kept.</summary>
    public bool AreClocksClose => _trial.Seed % 2 == 0;

    public IEnumerable<SimulatedLatest> Running => Members.Where(member => member.Node.IsWhole);

    public TimeSpan DrawClockError() => SimulatedLatest.KeepDeletions
        * (AreClocksClose ? 0.9 : 20) * (Cluster.Draw.Random.NextDouble() - 0.5);

    /// <summary>Notes that this seed has met a situation.</summary>
    public void Note(string situation, bool hasOccurred = true)
    {
        if (hasOccurred)
        {
            _trial.Figures[situation] = 1;
        }
    }

    public void RunFor(TimeSpan time)
    {
        for (var end = Cluster.Time.Now + time; Cluster.Time.Now < end;)
        {
            Cluster.RunFor(Tick);
            foreach (var member in Running)
            {
                member.Step();
                Ledger.Observe(member);
                Note("seeds_with_gap", member.State.HasGap);
                Note("seeds_with_concurrent_snapshots", member.State.Counting.Count > 1);
                Note("seeds_with_withdrawn_snapshot_in_use", member.State.UsesWithdrawn);
            }
        }
    }
}
