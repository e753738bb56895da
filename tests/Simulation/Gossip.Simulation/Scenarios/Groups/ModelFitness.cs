using Gossip.Actors;
using Gossip.Actors.Protocol.Fitness;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Runs the library's <see cref="TopicFitness"/> for one process, on observations of the
/// <see cref="ModelReplica"/>s instead of rounds and probes.
/// </summary>
internal sealed class ModelFitness(GroupWorld world, GroupNode node)
{
    private readonly TopicFitness _fitness = new(
        node.Replica.HasCaughtUp, new GossipTimeoutOptions().CatchUpTimeout, world.Time.Now);

    private Dictionary<GroupNode, Comparison> _peers = [];

    public FitnessReport Report { get; private set; }

    public void Judge()
    {
        _peers = world.PeersOf(node).ToDictionary(peer => peer, Compare);
        var seen = new TopicObservation
        {
            Members = [.. _peers.Values.Select(comparison => comparison.Copy)],
            Search = new() { MayHaveMembers = true, HasSilentAddress = _peers.Count == 0 },
            CannotStore = node.IsDiskFull,
            Position = node.Replica.Position,
        };
        Report = _fitness.Judge(seen, world.Time.Now);
        node.Replica.HasCaughtUp = _fitness.HasCaughtUp;
    }

    private Comparison Compare(GroupNode peer)
    {
        var now = world.Time.Now;
        var (before, lacked) = _peers.GetValueOrDefault(peer, new(new(peer.Did), 0));
        var lacking = node.Replica.Unfetched(peer.Replica);
        var report = peer.Fitness!.Report;
        var copy = before with
        {
            HasTopic = true,
            Stage = report.IsFirstWait || report.IsOverdue
                ? report.Stage
                : CatchUpStage.Established,
            CompleteSince = before.Stage >= CatchUpStage.Searching ? now : before.CompleteSince,
            FetchedAsOf = lacking == 0 ? now : before.FetchedAsOf,
            LacksSince = lacking == 0 ? null : (lacking & lacked) != 0 ? before.LacksSince : now,
        };
        return new(copy, lacking);
    }

    private readonly record struct Comparison(MemberCopy Copy, ulong Lacking);
}
