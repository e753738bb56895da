using System.Collections.Immutable;

namespace Gossip.Actors.Node.Deletion;

/// <summary>Says who keeps messages beyond a limit, and how to release them.</summary>
internal static class HoldProblems
{
    /// <summary>A few topics show the cause, and one consumer of a pattern can have thousands.
    /// </summary>
    private const int NamesMax = 5;

    public static IEnumerable<NodeProblem> List(
        ImmutableArray<HeldEntries> all, CarriedTopics topics) =>
        from held in all
        orderby held.Topic.Name.Value
        group held by (held.Holder, held.RefusesPublishes) into same
        select Describe([.. same], topics);

    public static GossipException RefusalOf(HeldEntries held, CarriedTopics topics) => new(
        GossipErrorCodes.TopicFull, $"Nothing was published. {Describe([held], topics)}");

    private static NodeProblem Describe(HeldEntries[] same, CarriedTopics topics)
    {
        var ((_, topic), holder, isFull) = same[0];
        var listed = string.Join(", ", same.Take(NamesMax).Select(held => $"'{held.Topic.Name}'"))
            + (same.Length > NamesMax ? $" and {same.Length - NamesMax} more topics" : "");
        var (subject, action, release) = Explain(holder, topic.Value);
        var effect = isFull
            ? "They fill a quota, so new publishes are refused."
            : "Retention keeps them beyond its limits.";
        return new(
            isFull ? NodeProblemCodes.TopicFull : NodeProblemCodes.RetentionHeld,
            $"{subject} messages of {topics.MakeReadable(listed)}. {effect}",
            $"{action}, or raise the limits. {release}")
        {
            Topic = same.Length == 1 ? topic.Value : null,
            Subject = string.Join(
                '/',
                new[] { $"{holder.Kind}".ToLowerInvariant(), holder.Application, holder.Name }
                    .Where(part => part is [_, ..])),
        };
    }

    private static (string Subject, string Action, string Release) Explain(
        Holder holder, string topic)
    {
        var name = holder.Name;
        return holder.Kind switch
        {
            HolderKind.Group => (
                $"Consumer group '{name}' has not handled", "Let its workers catch up",
                Unused("gossip group delete", topic, name)),
            HolderKind.Subscription when holder.Application is { } application => (
                $"Subscription '{name}' of '{application}' has not acknowledged",
                "Let its reader catch up",
                "If it is no longer needed, run at an instance of that application: "
                + $"{ShellCommand.Format("gossip subscription remove", [topic, name])} "
                + $"If the whole application is retired, run: {Forget(application)}"),
            HolderKind.Subscription => (
                $"Subscription '{name}' has not acknowledged", "Let its reader catch up",
                Unused("gossip subscription remove", topic, name)),
            HolderKind.Actor when holder.Application is { } application => (
                $"A parked topic actor of '{application}' has not handled",
                "Resume it at the instance that reports the problem actor-parked",
                $"If that application is retired, run: {Forget(application)}"),
            HolderKind.Actor => (
                $"Topic actor '{name}' has not handled", "Let it catch up",
                "If it is parked, run: "
                + ShellCommand.Format("gossip actor resume", [topic, name])),
            HolderKind.Application => (
                $"The topic actors of '{name}' have not handled", "Start that application",
                $"If it is retired, run: {Forget(name)}"),
            HolderKind.Archive => (
                $"The archive {name} has not received", "Connect it",
                "If it is gone for good, remove it from retention.archives."),
            HolderKind.Site => (
                $"Site '{name}' has not received", "Connect it",
                Unused("gossip fleet remove", name)),
            HolderKind.Owner => (
                "The topic's owner has not received", "Connect this node to it",
                "To delete them without a copy, run: "
                + ShellCommand.Format("gossip topics purge", [topic], " --force")),
            _ => (
                "No peer has a copy of this node's", "Connect a peer that replicates the topic",
                holder.Absent is { } absent
                    ? $"If {absent} is gone for good, run: gossip peers remove {absent}"
                    : "If this node is meant to work alone, remove its bootstrap addresses."),
        };

        static string Unused(string command, params string[] arguments) =>
            $"If it is no longer needed, run: {ShellCommand.Format(command, arguments)}";

        static string Forget(string application) =>
            ShellCommand.Format("gossip peers forget-application", [application]);
    }
}
