using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Says why a group, or one of its workers, takes no messages although nothing fails.
/// </summary>
internal sealed class GroupNotices(CarriedTopics topics, GroupTopicReader reader, GroupCalls calls)
{
    public IEnumerable<NodeProblem> Of(GroupView view)
    {
        var topic = topics.NameOf(view.Id.Topic);
        var isPaused = view.State.Pauses.IsGroupPaused;
        if (isPaused || view.Workers.Any(worker => worker.IsPausedAlone))
        {
            var alone = view.Workers.Where(worker => worker.IsPausedAlone)
                .OrderBy(worker => worker.ShownName, StringComparer.Ordinal).ToList();
            var names = string.Join(", ", alone.Select(worker => $"'{worker.ShownName}'"));
            var wait = topic.IsInMemory ? "wait until they expire" : "wait";
            var end = topic.IsInMemory ? " The pause ends if all members restart." : "";
            var message = isPaused ? $"The group is paused, so its messages {wait}.{end}"
                : alone.Count == view.Workers.Length
                    ? $"All its workers are paused, so its messages {wait}: {names}."
                : $"These workers are paused, and take no messages: {names}.";
            var option = isPaused ? "" : ShellCommand.Option("--worker", UniqueNameOf(alone[0]));
            yield return Notice(
                NodeProblemCodes.GroupPaused, message,
                $"To resume {(isPaused || alone.Count == 1 ? "it" : "the first")}, run: "
                + ShellCommand.Format("gossip group resume", [topic.Value, view.Id.Name], option));
        }

        if (calls.KnowsWorkers && view is { State.Exists: true, Workers: [], Hold: null }
            && view.Id.ExpectsDeadLetters && reader.LagOf(view.Id, view.State) > 0)
        {
            yield return Notice(
                NodeProblemCodes.GroupNoWorkers,
                "Messages are waiting, and this node knows of no running worker.",
                "Start an instance that runs the group. If the group is no longer needed, run: "
                + ShellCommand.Format("gossip group delete", [topic.Value, view.Id.Name]));
        }

        string UniqueNameOf(GroupStatus worker) => view.Workers.Count(
            each => each.WorkerName == worker.ShownName || each.NodeName == worker.ShownName) == 1
            ? worker.ShownName
            : $"{worker.Node}";

        NodeProblem Notice(string code, string message, string remedy) =>
            new(code, $"Consumer group '{view.Id.Name}' of '{topic}': {message}", remedy)
            {
                Topic = topic.Value,
                Subject = view.Id.Name,
            };
    }
}
