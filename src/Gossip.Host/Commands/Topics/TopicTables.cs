using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Output.Heading;

namespace Gossip.Host.Commands;

/// <summary>Prints the lists of <c>gossip topics</c>.</summary>
internal static class TopicTables
{
    /// <summary>Characters shown of an entry's id: enough to tell it from others.</summary>
    private const int IdShown = 16;

    /// <summary>
    /// Prints closed logs, from which slot on they no longer count, and the proof. A revocation has
    /// no proof of its own: it is part of the topic's policy.
    /// </summary>
    public static void Print(ClosuresShape logs, ClientCall call) => call.Terminal.Table(
        logs.Closures,
        ("TOPIC", c => call.Names.Topic(c.Topic)), ("SLOT", c => c.Slot), ("KIND", c => c.Kind),
        ("DISPUTED", c => c.Disputed), (Wide("INCARNATION"), c => c.Incarnation),
        (Wide("FIRST"), c => c.First?[..IdShown] ?? "-"),
        (Wide("SECOND"), c => c.Second?[..IdShown] ?? "-"),
        ("AUTHOR", c => call.Names.Node(c.Author)));

    public static void Print(TopicsShape all, bool includesHidden, ClientCall call)
    {
        var terminal = call.Terminal;
        var topics = Array.FindAll(all.Topics, topic => includesHidden || !topic.Hidden);
        terminal.Table(topics,
            ("TOPIC", t => call.Names.Topic(t.Name)), (Wide("ROOT"), t => t.Root[..12]),
            ("ENTRIES", t => t.Entries), ("MESSAGES", t => t.Payloads), ("BYTES", t => t.Bytes),
            (Wide("LOGS"), t => t.Logs), (Unless("SCOPE", "global"), t => t.Scope),
            ("LAG", t => LagOf(t, call)), (Unless("BLOCKED", "0"), t => t.Blocked.Length),
            (Unless("FORKED", "0"), t => t.Closures.Count(closure => closure.Kind == "fork")),
            (Wide("ENDED"), t => t.Closures.Count(closure => closure.Kind != "fork")),
            ("CONDITION", t => t.Condition ?? "-"),
            (Unless("OWNER", "-"), t => OwnerOf(t, call.Names)));
        TopicLimitsTable.Print(topics, call);
        if (topics.Any(topic => topic.InMemory))
        {
            terminal.Print(
                $"Topics whose names begin with '{TopicName.MemoryPrefix}' keep their messages "
                + "only in memory.");
        }

        if (terminal.IsWide && FloorNote(topics) is { } note)
        {
            terminal.Print(note);
        }

        if (all.Topics.Length - topics.Length is > 0 and var hidden)
        {
            terminal.Note($"to also list {Plural.Of(hidden, "internal topic")}, add --all");
        }
    }

    /// <summary>
    /// Note on topics whose oldest entries were deleted: their roots equal those of nodes that
    /// still have these entries. Null when nothing was deleted here.
    /// </summary>
    internal static string? FloorNote(IEnumerable<TopicShape> topics) =>
        topics.Where(t => !t.InMemory && t.Rows.Any(row => row.Floor > 1))
            .Select(t => t.Name).ToArray() is [_, ..] trimmed
            ? $"Retention has deleted the oldest entries of: {string.Join(", ", trimmed)}. For "
                + "these topics, equal roots mean equal entries above the floor."
            : null;

    /// <summary>Scripts read the wide table, and expect a number there.</summary>
    private static object LagOf(TopicShape topic, ClientCall call) =>
        topic.Lags.Length == 0 && (!call.Terminal.IsWide || call.Database is not null)
            ? "-"
            : topic.Lags.Select(lag => lag.Behind).DefaultIfEmpty().Max();

    /// <summary>Without its owner, a label would look like a public topic.</summary>
    private static string OwnerOf(TopicShape topic, ShortNames names) =>
        new TopicName(topic.Name).Owner is { } founder
        && !names.Topic(topic.Name).EndsWith(FleetTopics.HubSuffix, StringComparison.Ordinal)
            ? names.Node(topic.Policy?.Owner ?? $"{founder}")
            : "-";
}
