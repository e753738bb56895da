using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Polls the readiness and the problems of each node, as monitoring would.</summary>
internal sealed class HealthWatch(World world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Instance, Reading> _readings = [];

    public ProblemChecks Problems { get; } = new(world);

    public bool IsAnyDegraded => world.AllMachines.Exists(
        machine => machine.Serving is { } instance && ProblemsOf(instance).Count > 0);

    public bool IsReady(Instance instance) =>
        _readings.GetValueOrDefault(instance) is { NotReadyBecause: [] };

    public bool IsHealthy(Instance instance) => IsReady(instance) && ProblemsOf(instance) is [];

    public IReadOnlyList<NodeProblem> ProblemsOf(Instance instance) =>
        _readings.GetValueOrDefault(instance)?.Problems ?? [];

    public void Watch(Instance instance) => instance.Start(async () =>
    {
        while (instance.IsServing)
        {
            var reasons = await instance.Node.CheckAsync(instance.Stopping);
            _readings[instance] = new(reasons, instance.Node.Status().Problems);
            Problems.Check(instance, ProblemsOf(instance), reasons);
            await instance.DelayAsync(IsReady(instance) ? Interval : 1.Seconds());
        }
    });

    /// <summary>After the faults, every node must become ready and have no problem.</summary>
    public IEnumerable<Finding> FindUnmet()
    {
        foreach (var machine in world.AllMachines)
        {
            if (machine.Serving is not { } instance
                || !_readings.TryGetValue(instance, out var reading))
            {
                yield return new("node.not-ready", $"{machine} does not answer.");
                continue;
            }

            foreach (var reason in reading.NotReadyBecause)
            {
                yield return new("node.not-ready", $"{machine}: {reason}");
            }

            foreach (var problem in reading.Problems)
            {
                yield return new(
                    $"node.problem-stays.{problem.Code}",
                    $"{machine}: {problem.Message} {problem.Remedy}");
            }
        }
    }

    private sealed record Reading(
        IReadOnlyList<string> NotReadyBecause, IReadOnlyList<NodeProblem> Problems);
}
