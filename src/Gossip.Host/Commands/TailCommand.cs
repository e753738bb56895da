using System.CommandLine;
using Gossip.Host.Api;
using Gossip.Host.Client;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip tail</c>: prints a topic's payloads, then new ones as they arrive.</summary>
internal static class TailCommand
{
    public static Command Create(TimeProvider time)
    {
        var topic = Argument("TOPIC", "A public topic's name, or label@owner for an owned topic.");
        var from = Option<string?>("--from", "N|start|now",
            "After position N of this node, from the first, or only what comes. Default: start; "
            + "with --name: where that subscription stands.");
        var name = Option<string?>("--name", "NAME",
            "As a named subscription: the node remembers what was written out or, for a pipe on "
            + "Linux, what its reader has taken, and next time it goes on there; with --from it "
            + "moves there first. One reader at a time. See: gossip subscription list.");
        var takeOver = Flag("--take-over",
            "With --name: end another reader of that subscription, instead of being refused while "
            + "it reads.");
        var follow = Option("--follow", null,
            "Go on with what comes, also after the node restarts (default).", true);
        var noFollow = Flag("--no-follow", "End at the last one.");
        var count = Option<long?>("--count", "N",
            "End after so many payloads; with --name after the entry that holds the last of them.")
            .Check(EventsCommand.AtLeastOne);
        return new Command("tail",
            "Prints payloads as lines: text as it is, other bytes as base64 (with --json the field "
            + "base64 instead of data). A topic that the node does not carry yet is joined.\n\n"
            + ExitCode.Explanation)
        {
            topic, from, name, takeOver, follow, noFollow, count,
        }.Follows((result, connect, terminal, stop) =>
        {
            var carried = result.GetValue(topic)!;
            var tail = new Tail(
                connect, carried,
                result.GetValue(name) is { } named
                    ? new SubscriptionCursor(carried, named, result.GetValue(takeOver))
                    : null,
                terminal, result.GetValue(count) ?? long.MaxValue, time);
            return tail.RunAsync(
                Start(result.GetValue(from)),
                result.GetValue(follow) && !result.GetValue(noFollow), stop);
        });
    }

    private static TailStart? Start(string? from) => from switch
    {
        null => null,
        "now" => new(null),
        "start" => new(Cursor.Start),
        _ when Cursor.TryParse(from, out var cursor) => new(cursor),
        _ => throw CommandException.Usage($"--from '{from}': a position, start or now."),
    };
}
