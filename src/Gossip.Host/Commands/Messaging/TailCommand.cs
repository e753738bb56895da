using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip tail</c>: prints a topic's payloads, then new ones as they arrive.</summary>
internal static class TailCommand
{
    public static Command Create(TimeProvider time)
    {
        var topic = Argument("TOPIC", "A public topic's name, or label@owner for an owned topic.");
        var from = Option<string?>("--from", "N|start|now",
            "Start after position N of this node, at the first message, or with new messages only. "
            + "Default: start, or with --name the stored position.");
        var name = Option<string?>("--name", "NAME",
            "Read as a named subscription, which has one reader at a time. The node remembers what "
            + "was printed or, for a pipe on Linux, what was read from it. --from moves the "
            + "subscription first.");
        var takeOver = Flag("--take-over",
            "With --name, disconnect the subscription's current reader instead of failing.");
        var group = Option<string?>("--group", "GROUP",
            "Read as a worker of a consumer group, which gives each message to one of its workers. "
            + "Messages are acknowledged as with --name. With --no-follow, exit when the group has "
            + "no lag.");
        var follow = Option("--follow", null,
            "Keep printing new messages, also after the node restarts.", true);
        var noFollow = Flag("--no-follow", "Exit after the last stored message.");
        var count = Option<long?>("--count", "N",
            "Exit after this number of messages, or with --name after the entry that contains the "
            + "last of them.")
            .Check(AtLeastOne);
        return new Command("tail",
            CommandHelp.Of(
                "Prints the messages of a topic.",
                "Prints text unchanged and other bytes as base64 (with --json, in the field base64 "
                + "instead of data). The node joins the topic if it does not replicate it yet.",
                "gossip tail news --from now"))
        {
            topic, from, name, takeOver, group, follow, noFollow, count,
        }.Follows(async (result, connect, terminal, stop) =>
        {
            var carried = result.GetValue(topic)!;
            var follows = result.GetValue(follow) && !result.GetValue(noFollow);
            if (result.GetValue(group) is { } shared)
            {
                if (result.GetValue(takeOver)
                    || (result.GetValue(from) ?? result.GetValue(name)) is not null)
                {
                    throw CommandException.Usage(
                        "--group cannot be combined with --from, --name or --take-over. To move a "
                        + "group, use gossip group reset.");
                }

                await using var client = new GroupClient(connect, carried, shared, terminal, time);
                await new GroupTail(client, terminal, time)
                    .RunAsync(result.GetValue(count), follows, stop);
                return;
            }

            var tail = new Tail(
                connect, carried,
                result.GetValue(name) is { } named
                    ? new SubscriptionCursor(carried, named, result.GetValue(takeOver))
                    : null,
                terminal, result.GetValue(count) ?? long.MaxValue, time);
            await tail.RunAsync(Start(result.GetValue(from)), follows, stop);
        });
    }

    private static TailStart? Start(string? from) => from switch
    {
        null => null,
        "now" => new(null),
        "start" => new(Cursor.Start),
        _ when Cursor.TryParse(from, out var cursor) => new(cursor),
        _ => throw CommandException.Usage(
            $"--from must be a position, start or now, not '{from}'."),
    };
}
