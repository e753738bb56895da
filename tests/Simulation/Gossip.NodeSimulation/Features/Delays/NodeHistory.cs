using Gossip.Actors;
using Gossip.Actors.Api.Contracts;

namespace Gossip.NodeSimulation;

/// <summary>Polls what one instance says about its clock, connections and schedules.</summary>
internal sealed class NodeHistory(World world, Instance instance)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public List<Sample> Samples { get; } = [];

    /// <summary>The error of the clock at the start, which the node cannot see as a jump.</summary>
    public TimeSpan InitialError { get; } = instance.Machine.Hardware.ClockError;

    public async Task RecordAsync(Action<Sample, Sample> compare)
    {
        Sample? before = null;
        while (instance.IsServing)
        {
            var sample = AddSample();
            compare(before ?? sample, sample);
            before = sample;
            await instance.DelayAsync(Interval);
        }
    }

    public Sample AddSample()
    {
        var members =
            from peer in instance.Node.Peers()
            where peer.State == "connected" && !Network.IsLoopback(peer.Address)
                && !world.Machines.Exists(machine => machine.IsSite && machine.Name == peer.Name)
            select peer.Did;
        var lacksWrites = world.Accidents.Kinds != FaultKinds.None
            && instance.Node.Status().Problems.Any(IsLackOfSchedules);
        Samples.Add(new(world.Now, ClockBelief.Read(instance), [.. members], lacksWrites));
        return Samples[^1];
    }

    /// <summary>Returns the sample that was current at a time, and all later ones.</summary>
    public List<Sample> Since(TimeSpan time) =>
        Samples[Math.Max(0, Samples.FindLastIndex(sample => sample.At <= time))..];

    /// <summary>Whether the node was outvoted, or had seen its right clock jump.</summary>
    public bool KnewOfError(ClockBelief clock) =>
        clock.Status.IsInDoubt && clock.RawError.Duration() > ClockBelief.Tolerance
        && (clock.IsCorrected || InitialError.Duration() <= ClockBelief.Tolerance);

    private static bool IsLackOfSchedules(NodeProblem problem) =>
        problem.Topic == DelaysFeature.Schedules
        && problem.Code is NodeProblemCodes.TopicBehind or NodeProblemCodes.MessagesWithdrawn;

    /// <summary>
    /// The clock, the DIDs of the connected members, and whether the node reported that it lacks
    /// writes to the schedules.
    /// </summary>
    public sealed record Sample(
        TimeSpan At, ClockBelief Clock, IReadOnlyList<string> Members, bool LacksWrites)
    {
        public bool IsAlone => Members.Count == 0;
    }
}
