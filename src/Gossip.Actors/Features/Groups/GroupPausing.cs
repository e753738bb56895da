using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Pauses and resumes consumer groups and single workers, and waits until the workers have
/// followed. Thread-safe.
/// </summary>
internal sealed class GroupPausing(NodeContext node, GroupDirectory directory, GroupCalls calls)
{
    /// <summary>The groups of MQTT's shared subscriptions follow their clients instead.</summary>
    public static bool StartsPaused(GroupId id, ConsumerGroupOptions worker, GossipOptions node) =>
        id.ExpectsDeadLetters && (worker.StartPaused ?? node.StartWorkersPaused);

    /// <summary>Returns whether all workers that it concerns have followed the decision.</summary>
    /// <exception cref="GossipException">pause-refused, worker-unknown, store-…, stopped.
    /// </exception>
    public async Task<bool> DecideAsync(
        GroupId id, string? worker, bool isPaused, CancellationToken stop)
    {
        if (!id.ExpectsDeadLetters)
        {
            throw new GossipException(
                GossipErrorCodes.PauseRefused,
                $"The group '{id.Name}' belongs to a shared subscription of MQTT, and cannot be "
                + "paused or resumed.");
        }

        // A worker that has just joined is listed only with its first status. Until then, the
        // directory may lack the group, which the wait would take for one that was forgotten.
        var known = directory[id];
        await WaitAsync(id, view => !IsOwnWorkerUnlisted(view), stop).ConfigureAwait(false);
        var workers = known.View.Workers;
        var chosen = worker is null ? null : Find(id, [.. workers], worker);
        var affected = workers.Where(each => chosen is null ? isPaused : each.Node == chosen.Node);
        if (affected.FirstOrDefault(each => each.Run == 0) is { } former)
        {
            throw new GossipException(
                GossipErrorCodes.PauseRefused,
                $"Nothing was changed, because the worker '{former.ShownName}' runs release 0.6.0, "
                + "which cannot pause. Upgrade or stop its instance first.");
        }

        var run = chosen?.Run ?? GroupPauses.Everyone;
        await calls.ChangeAsync(call => new GroupCall.Pause(id, call, run, isPaused), stop)
            .ConfigureAwait(false);
        await WaitAsync(id, view => !IsInForce(view) || HaveFollowed(view), stop)
            .ConfigureAwait(false);
        var last = directory[id].View;
        return IsInForce(last) && HaveFollowed(last);

        bool IsInForce(GroupView view) => view.State.Pauses.Find(run)?.IsPaused == isPaused;

        bool HaveFollowed(GroupView view) => view.Workers
            .Where(each => chosen is null || each.Run == run)
            .All(each => (chosen is null || each.IsPausedAlone == isPaused)
                && each.IsPaused == (each.IsPausedAlone || view.State.Pauses.IsGroupPaused)
                && (!isPaused || each.Claims == 0));
    }

    /// <summary>Names of nodes are not unique, so those of workers and DIDs come first.</summary>
    private GroupStatus Find(GroupId id, List<GroupStatus> workers, string name)
    {
        var found = workers.FindAll(each => each.WorkerName == name || $"{each.Node}" == name);
        found = found.Count > 0 ? found : workers.FindAll(each => each.NodeName == name);
        return found is [var only] ? only : throw new GossipException(
            GossipErrorCodes.WorkerUnknown,
            !calls.KnowsWorkers
                ? "The database does not store the workers of a group. To pause or resume a single "
                    + "one, ask a running node."
            : found.Count > 0
                ? $"Several workers of the group '{id.Name}' have the name '{name}'. Use the DID "
                    + $"of one: {string.Join(", ", found.Select(worker => worker.Node))}."
            : $"This node knows no running worker '{name}' of the group '{id.Name}'. Use the name "
                + "of one of its workers, or the name or DID of that worker's node.");
    }

    private bool IsOwnWorkerUnlisted(GroupView view) =>
        directory.FindWorker(view.Id) is { IsLeaving: false } && view.Hold is null
        && !view.Workers.Any(worker => worker.Node == node.Self.Did);

    private Task WaitAsync(GroupId id, Predicate<GroupView> condition, CancellationToken stop) =>
        directory.WaitAsync(id, condition, GroupAdministration.WorkerPatience, stop);
}
