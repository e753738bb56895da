using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip trace</c>: tells what became of an entry, here and at peers. Exit 1 when nobody that
/// was asked holds it.
/// </summary>
internal static class TraceCommand
{
    public const string EntryHelp =
        "The entry's id or its beginning, as publish and tail print it with --json, or LOG#SEQ.";

    public const string TopicHelp =
        "The topic to search if the node lacks the entry and has many topics.";

    public static Command Create()
    {
        var entry = Argument("ENTRY", EntryHelp);
        var topic = Option<string?>("--topic", "TOPIC", TopicHelp);
        return new Command("trace",
            CommandHelp.Of(
                "Shows how an entry reached each node.",
                "Shows the entry's vector clock, when it arrived, from which peer, and whether it "
                + "was delivered. Exits with 1 if no node has it.",
                "gossip trace 5f1c9a20"))
        {
            entry,
            topic,
        }.WithWide().Asks(async call =>
        {
            var trace = await call.ShowAsync<TraceShape>(
                new(HttpMethod.Get, Path(
                    "/trace",
                    ("entry", call.Result.GetValue(entry)),
                    ("topic", call.Result.GetValue(topic)))),
                answer => Print(answer, call.Terminal, call.Names));
            return trace.Nodes.Any(n => n.State is "delivered" or "waiting")
                ? ExitCode.Done
                : ExitCode.Failed;
        });
    }

    /// <summary>A path with those parameters that have a value.</summary>
    public static string Path(string path, params (string Name, string? Value)[] query) =>
        $"{path}?" + string.Join('&',
            from parameter in query
            where parameter.Value is not null
            select $"{parameter.Name}={Uri.EscapeDataString(parameter.Value)}");

    public static void Print(TraceShape trace, Terminal terminal, ShortNames names)
    {
        terminal.Print($"entry {trace.Id ?? "unknown"}\n"
            + $"slot  {trace.Slot ?? "unknown"}\n"
            + $"topic {(trace.Slot is null ? "unknown" : names.Topic(trace.Topic))}\n"
            + $"clock {(trace.Clock is { } clock ? FormatClock(clock, names) : "unknown")}\n");
        terminal.Table(trace.Nodes,
            ("STATE", n => n.State), ("POSITION", n => n.Position),
            ("ARRIVED", n => n.ArrivedAt == 0 ? "-" : Terminal.Time(n.ArrivedAt)),
            ("HOW", n => n.Arrival == "unknown" ? "-" : n.Arrival),
            ("FROM", n => n.From is { } from ? names.Node(from) : "-"),
            ("NODE", n => names.Node(n.Node) + (n == trace.Nodes[0] ? " (this node)" : "")),
            ("", n => Note(n, names)));
    }

    /// <summary>Adds the incarnation to the name of an author that has several logs.</summary>
    private static string FormatClock(VectorClockShape clock, ShortNames names)
    {
        var components =
            from logs in clock.Components.GroupBy(component => component.Author)
            from component in logs
            let incarnation = logs.Count() > 1 ? $"/{component.Log.Split('/')[1]}" : ""
            select $"{names.Node(logs.Key)}{incarnation}: {component.Seq}";
        var text = $"{{{string.Join(", ", components.Order(StringComparer.Ordinal))}}}";
        return clock.Complete
            ? text
            : $"at least {text} (earlier entries are missing, or too many to read)";
    }

    private static string Note(NodeTraceShape node, ShortNames names) => string.Join("; ", new[]
    {
        node.WaitsFor is { } other ? $"waiting for {other}" : null,
        node.RequestedFrom is { } peer ? $"requested from {names.Node(peer)}" : null,
        node.Refusal is { } refusal
            ? $"refused {Terminal.Time(refusal.At)}: {refusal.Code}, from "
                + (refusal.From is { } sender ? names.Node(sender) : "a disconnected peer")
            : null,
        node.Fault,
    }.OfType<string>());
}
