using Gossip.Actors;
using Gossip.Actors.Api.Contracts;

namespace Gossip.NodeSimulation;

/// <summary>
/// A node lists the problem of a fault that lasts, has no problem without a cause, and loses a
/// problem soon after its cause, also while other faults continue.
/// </summary>
internal sealed class ProblemChecks(World world)
{
    /// <summary>A node looks at its topics once a second.</summary>
    private static readonly TimeSpan RefusalNoticeTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(30);

    /// <summary>The time to find a silent connection dead, and the partition threshold.</summary>
    private static readonly TimeSpan PartitionNoticeTime = TimeSpan.FromSeconds(75);

    /// <summary>A topic that has nothing to store keeps its last error for a minute.</summary>
    private static readonly TimeSpan StoreErrorAge = TimeSpan.FromSeconds(65);

    private static readonly Situation Expected = new("health: a lasting fault required a problem");

    private readonly Dictionary<Instance, TimeSpan> _refusedAt = [];

    /// <summary>Records that the store of an instance has refused a durable publish.</summary>
    public void RecordRefusal(Instance instance)
    {
        if (!HasFailedSinceRefusal(instance, TimeSpan.Zero))
        {
            _refusedAt[instance] = world.Now;
        }
    }

    public void Check(
        Instance instance, IReadOnlyList<NodeProblem> problems,
        IReadOnlyList<string> notReadyBecause)
    {
        var isReady = notReadyBecause.Count == 0;
        foreach (var problem in problems)
        {
            CheckCause(instance, problem);
        }

        // An instance without its database is not ready, which says enough.
        var mustReport = instance.IsServing && (isReady || instance.Machine.Database is null);
        foreach (var code in mustReport ? ListRequired(instance, notReadyBecause) : [])
        {
            world.Ledger.Count(Expected);
            if (problems.All(problem => problem.Code != code))
            {
                world.Ledger.Add(new($"node.problem-missing.{code}", $"{instance} lacks it."));
            }
        }

        if (instance.IsServing && isReady && problems is [] && instance.Machine.Database is not null
            && FindLasting(instance, NoticeTime)?.Kind == FaultKinds.DatabaseCut)
        {
            world.Ledger.Add(new("node.healthy-without-database", $"{instance} reports nothing."));
        }
    }

    private IEnumerable<string> ListRequired(
        Instance instance, IReadOnlyList<string> notReadyBecause)
    {
        // During the first catch-up, a failing store is a reason for not being ready instead.
        var isReason = notReadyBecause.Any(
            reason => reason.Contains("cannot store the messages", StringComparison.Ordinal));
        if (HasFailedSinceRefusal(instance, RefusalNoticeTime) && !isReason)
        {
            yield return NodeProblemCodes.TopicNotStored;
        }

        var kind = FindLasting(instance, NoticeTime)?.Kind;
        if (kind == FaultKinds.Clock
            && instance.Machine.Hardware.ClockError.Duration() > ClockBelief.Tolerance)
        {
            yield return NodeProblemCodes.ClockInDoubt;
        }

        if (kind == FaultKinds.Clone && world.Story.Sites.Count == 0)
        {
            yield return NodeProblemCodes.KeyShared;
        }

        if (world.Story is { HasOnlySeats: true, HasLink: false }
            && FindLasting(instance, PartitionNoticeTime)?.Kind == FaultKinds.Partition)
        {
            yield return NodeProblemCodes.SeatUnreachable;
        }
    }

    /// <summary>Returns the only fault of the story so far, if it has lasted at the instance.
    /// </summary>
    private Accident? FindLasting(Instance instance, TimeSpan time) =>
        world.Accidents.All is [{ Until: null } only] && world.Now - only.From >= time
        && only.Involves(instance.Machine)
            ? only
            : null;

    private bool HasFailedSinceRefusal(Instance instance, TimeSpan time) =>
        _refusedAt.TryGetValue(instance, out var at) && world.Now - at >= time
        && !world.Accidents.Include(FaultKinds.Slowdown, instance.Machine, at)
        && world.Accidents.All.Any(accident => accident.Until is null && accident.From <= at
            && FaultKinds.StoreFailure.HasFlag(accident.Kind)
            && accident.Kind != FaultKinds.DatabaseDrop && accident.Involves(instance.Machine));

    private void CheckCause(Instance instance, NodeProblem problem)
    {
        var (accidents, machine) = (world.Accidents, instance.Machine);
        var recently = world.Now - Accidents.Aftermath;
        var hasCause = problem.Code switch
        {
            NodeProblemCodes.JobFailed or NodeProblemCodes.SourceFailed =>
                accidents.Include(FaultKinds.Hindrance, machine, instance.CreatedAt),
            NodeProblemCodes.TopicNotStored => instance.HasLostSeat
                || accidents.Include(FaultKinds.Hindrance, machine, world.Now - StoreErrorAge),
            NodeProblemCodes.StoreUnavailable => instance.HasLostSeat
                || accidents.Include(FaultKinds.Hindrance, machine, recently),
            NodeProblemCodes.TopicBehind => accidents.Include(~FaultKinds.Clock, since: recently),
            NodeProblemCodes.SeatUnreachable => world.Separations.WereUnreachable(recently),
            _ => accidents.Include(FaultKinds.Any),
        };
        if (!hasCause && !world.Features.Any(feature => feature.ExpectsProblem(instance, problem)))
        {
            world.Ledger.Add(new(
                $"node.problem-without-cause.{problem.Code}",
                $"{instance}: {problem.Message} {problem.Error}"));
        }
    }
}
