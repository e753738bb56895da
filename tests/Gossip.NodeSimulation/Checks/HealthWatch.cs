using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Polls the readiness and the problems of each node, as monitoring would.</summary>
internal sealed class HealthWatch(World world)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Instance, Reading> _readings = [];

    public bool IsAnyDegraded => world.Machines.Exists(
        machine => machine.Serving is { } instance && ProblemsOf(instance).Count > 0);

    public bool IsReady(Instance instance) =>
        _readings.GetValueOrDefault(instance) is { NotReadyBecause: [] };

    public IReadOnlyList<NodeProblem> ProblemsOf(Instance instance) =>
        _readings.GetValueOrDefault(instance)?.Problems ?? [];

    public void Watch(Instance instance) => instance.Start(async () =>
    {
        while (instance.IsServing)
        {
            var reasons = await instance.Node.CheckAsync(instance.Stopping);
            _readings[instance] = new(reasons, instance.Node.Status().Problems);
            foreach (var problem in ProblemsOf(instance))
            {
                CheckCause(instance, problem);
            }

            CheckAlarm(instance);
            await instance.DelayAsync(IsReady(instance) ? Interval : 1.Seconds());
        }
    });

    /// <summary>After the faults, every node must become ready and have no problem.</summary>
    public IEnumerable<Finding> FindUnmet()
    {
        foreach (var machine in world.Machines)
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

    /// <summary>A wrong clock and a clone degrade their nodes, if nothing else interferes.
    /// </summary>
    private void CheckAlarm(Instance instance)
    {
        if (world.Accidents.All is not [{ Until: null } only] || world.Now - only.From < NoticeTime
            || !only.Involves(instance.Machine) || !instance.IsServing)
        {
            return;
        }

        var code = only.Kind switch
        {
            FaultKinds.Clock when instance.Machine.Hardware.ClockError.Duration() > 30.Seconds() =>
                NodeProblemCodes.ClockInDoubt,
            FaultKinds.Clone when world.Story.Sites.Count == 0 => NodeProblemCodes.KeyShared,
            _ => null,
        };
        if (code is not null && ProblemsOf(instance).All(problem => problem.Code != code))
        {
            world.Ledger.Add(new($"node.problem-missing.{code}", $"{instance} reports nothing."));
        }
    }

    private void CheckCause(Instance instance, NodeProblem problem)
    {
        var hasCause = problem.Code is NodeProblemCodes.JobFailed
            or NodeProblemCodes.SourceFailed
            ? world.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt)
            : world.Accidents.Include(FaultKinds.Any);
        if (!hasCause && !world.Features.Any(feature => feature.ExpectsProblem(instance, problem)))
        {
            world.Ledger.Add(new(
                $"node.problem-without-cause.{problem.Code}",
                $"{instance}: {problem.Message} {problem.Error}"));
        }
    }

    private sealed record Reading(
        IReadOnlyList<string> NotReadyBecause, IReadOnlyList<NodeProblem> Problems);
}
