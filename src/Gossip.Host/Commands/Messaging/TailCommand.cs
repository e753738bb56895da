using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip tail</c>: prints a topic's payloads, then new ones as they arrive.</summary>
internal static class TailCommand
{
    public const string TopicHelp =
        "A public topic's name, label@owner for an owned topic, or a pattern such as "
        + "'site/*@OWNER'. Separate several patterns with commas.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public static Command Create(TimeProvider time)
    {
        var topic = Argument("TOPIC", TopicHelp);
        var from = new TailStartOptions("Default: start, or with --name the stored position.");
        var name = Option<string?>("--name", "NAME",
            "Read as a named subscription, which has one reader at a time. The node remembers what "
            + "was printed or, for a pipe on Linux, what was read from it. --from moves the "
            + "subscription first.");
        var takeOver = Flag("--take-over",
            "With --name, disconnect the subscription's current reader instead of failing.");
        var group = Option<string?>("--group", "GROUP",
            "Read as a worker of a consumer group, which gives each message to one of its workers. "
            + "Messages are acknowledged as with --name. With --no-follow, exit when the group has "
            + "no lag. --from, --last and --since apply only if the group is new.");
        var follow = Option("--follow", null,
            "Keep printing new messages, also after the node restarts.", true);
        var noFollow = Flag("--no-follow", "Exit after the last stored message.");
        var count = Option<long?>("--count", "N",
            "Exit after this number of messages, or with --name after the entry that contains the "
            + "last of them.")
            .Check(AtLeastOne);
        var join = Flag("--join",
            "Let the node join the topic, and store it from now on. --name and --group imply it.");
        var filters = new FilterOptions();
        var command = new Command("tail",
            CommandHelp.Of(
                "Prints the messages of a topic.",
                "Prints text unchanged and other bytes as base64 (with --json, in the field base64 "
                + "instead of data). If the node does not replicate the topic, the command waits "
                + "for it, or with --no-follow fails.",
                "gossip tail news -n 5"))
        {
            topic, name, takeOver, group, filters.Subject, filters.Headers, follow, noFollow, count,
            join,
        };
        from.AddTo(command);
        return command.Follows(async (result, connect, terminal, stop) =>
        {
            var carried = result.GetValue(topic)!;
            var follows = result.GetValue(follow) && !result.GetValue(noFollow);
            var (start, named) = (from.Read(result, time), result.GetValue(name));
            var filter = filters.Of(result);
            if (result.GetValue(group) is { } shared)
            {
                if (result.GetValue(takeOver) || named is not null)
                {
                    throw CommandException.Usage(
                        "--group cannot be combined with --name or --take-over.");
                }

                await using var client = new GroupClient(connect, carried, shared, terminal, time)
                {
                    Filter = filter,
                    Start = from.ReadForGroup(result, time),
                };
                await new GroupTail(client, terminal, time)
                    .RunAsync(result.GetValue(count), follows, stop);
                return;
            }

            if (named is not null && start.NeedsCursors)
            {
                throw CommandException.Usage(
                    "--name cannot be combined with --last, --since or a cursor. To move a "
                    + "subscription, give --from a position.");
            }

            var subscription = named is null
                ? null
                : new SubscriptionCursor(carried, named, result.GetValue(takeOver))
                {
                    Filter = filter,
                };
            using var node = connect();
            if (node.FailsOver && (named is not null || start.IsOfOneNode))
            {
                throw CommandException.Usage(
                    "A position or a named subscription belongs to one node. Specify one address, "
                    + "or use a cursor or --group.");
            }

            var max = result.GetValue(count) ?? long.MaxValue;
            if (TopicPattern.IsPattern(carried))
            {
                if (start.IsCursor || start.IsOfOneNode)
                {
                    throw CommandException.Usage(PatternStart.Refusal);
                }

                await new PatternTail(connect, carried, OpenMatch, terminal, max, time)
                    .RunAsync(follows, stop);
                return;
            }

            var joins = result.GetValue(join) || subscription is not null;
            await new StreamRetry(terminal, time).BeginAsync(
                () => joins ? node.JoinIfMayAsync(carried, terminal, stop) : FindTopicAsync(),
                stop);
            if (subscription is not null && !follows)
            {
                // This empty stream ends after the first catch-up, before which the lag is 0.
                await node.GetAsync(
                    NodeClient.Path(carried, "/stream?after=now&follow=false"), stop);
            }

            await (subscription is null
                ? new CursorTail(connect, carried, start.Query, terminal, time)
                {
                    Filter = filter,
                    Joins = joins,
                }.RunAsync(max, follows, stop)
                : new Tail(connect, carried, subscription, terminal, max, time)
                    .RunAsync(start.Position, follows, stop));

            // The first messages of a topic that appears later are new, as with a pattern.
            async Task FindTopicAsync()
            {
                if (await WaitForTopicAsync(node, carried, follows, terminal, time, stop)
                    && start.Position is { After: null })
                {
                    start = TailStartOptions.Choice.Beginning;
                }
            }

            ITopicTail OpenMatch(string match, bool isInitial)
            {
                var first = isInitial ? start : TailStartOptions.Choice.Beginning;
                return named is null
                    ? new CursorTail(connect, match, first.Query, terminal, time)
                    {
                        Filter = filter,
                        ShownTopic = match,
                    }
                    : new SubscriptionTurns(connect, match, named, terminal, time)
                    {
                        Filter = filter,
                        Start = first.Position,
                        TakesOver = result.GetValue(takeOver),
                    };
            }
        });
    }

    /// <summary>Returns false if the node has the topic at once.</summary>
    private static async Task<bool> WaitForTopicAsync(
        NodeClient node, string topic, bool follows, Terminal terminal, TimeProvider time,
        CancellationToken stop)
    {
        for (var hasWaited = false; ; hasWaited = true)
        {
            try
            {
                await node.GetAsync(NodeClient.Path(topic, "/entries?last=0"), stop);
                return hasWaited;
            }
            catch (CommandException e) when (follows && e.Code == GossipErrorCodes.TopicUnknown)
            {
                if (!hasWaited)
                {
                    // The label of an owned topic is a mistake that no waiting corrects.
                    var all = await node.GetAsync("/topics", ApiJson.Shared.TopicsShape, stop);
                    if (all.Topics.Any(known => known.Name.Split('@') is [var label, _]
                        && label == topic))
                    {
                        throw;
                    }

                    terminal.Note(
                        $"waiting until this node replicates the topic '{topic}'. To fetch it "
                        + "from peers, and store it from now on, add --join.");
                }
            }
            catch (CommandException e) when (hasWaited && StreamRetry.IsTemporary(e))
            {
                // The node is restarting.
            }

            await Task.Delay(PollInterval, time, stop);
        }
    }
}
