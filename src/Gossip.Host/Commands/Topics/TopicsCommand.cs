using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip topics</c>: lists the node's topics and their state.</summary>
internal static class TopicsCommand
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    public static Command Create()
    {
        var command = Lists(new Command("topics",
            CommandHelp.Of(
                "Lists, joins, creates and administers topics.",
                "Without a subcommand, lists the topics that the node replicates. LAG is the most "
                + "entries that a connected peer lacks, or - if none is connected. Nodes with "
                + "equal roots, which --wide shows, have equal entries, apart from those that "
                + "retention deleted.",
                "gossip topics"))
        {
            Lists(new("list", CommandHelp.Of(
                "Lists the topics that the node replicates.", "gossip topics list"))),
            Join(), TopicRemovalCommand.Leave(), TopicRemovalCommand.Purge(), Show(), End(), Skip(),
        });
        TopicPolicyCommand.CreateAll().ToList().ForEach(command.Subcommands.Add);
        command.Aliases.Add("topic");
        return command;
    }

    private static Command Lists(Command command)
    {
        var closed = Flag("--closed",
            "List the closed logs of all topics instead: forked, ended, rotated or revoked.");
        var all = Flag("--all", "Also list internal topics and empty dead-letter topics.");
        command.Add(closed);
        command.Add(all);
        return command.WithWide().Asks(async call =>
        {
            Task shown = call.Result.GetValue(closed)
                ? call.ShowAsync<ClosuresShape>(
                    new(HttpMethod.Get, "/closures"), logs => TopicTables.Print(logs, call))
                : call.ShowAsync<TopicsShape>(
                    new(HttpMethod.Get, "/topics"),
                    topics => TopicTables.Print(topics, call.Result.GetValue(all), call));
            await shown;
            return ExitCode.Done;
        });
    }

    private static Command Join()
    {
        var name = Argument("NAME",
            "A public topic's name, or the ref of an owned topic (label@owner/id).");
        var isPublic = Flag("--public",
            "Joins the public topic even if NAME is the label of an owned topic on the node.");
        return new Command("join", CommandHelp.Of(
            "Starts replicating a topic.",
            "gossip topics join news"))
        {
            name, isPublic,
        }.Asks<JoinShape>(
            result => new(HttpMethod.Post, NodeClient.Path(
                result.GetValue(name)!, result.GetValue(isPublic) ? "/join?public=true" : "/join")),
            joined => !joined.Joined ? $"already joined topic '{joined.Topic}'"
                : new TopicName(joined.Topic).IsPublic
                    ? $"joined topic '{joined.Topic}'; it is public, so it needs no invitation"
                : $"joined topic '{joined.Topic}'");
    }

    private static Command Show()
    {
        var name = Argument("NAME", "A topic that the node replicates.");
        return new Command("show",
            CommandHelp.Of(
                "Prints the state of one topic as JSON.",
                "You can compare the output of two nodes with diff.",
                "gossip topics show news"))
        {
            name,
        }.Asks<JsonNode>(
            result => new(HttpMethod.Get, NodeClient.Path(result.GetValue(name)!)),
            topic => topic.ToJsonString(Indented));
    }

    private static Command Skip()
    {
        var name = Argument("NAME", "A topic that the node replicates.");
        var slot = Argument("SLOT", "The missing entry, as gossip diagnose prints it: LOG#NUMBER.");
        return new Command("skip",
            CommandHelp.Of(
                "Skips missing entries whose copies are all destroyed.",
                "Skips a log's missing entries up to a slot, so that this node delivers the "
                + "entries that wait for them. An entry that arrives after all is delivered late.",
                "gossip topics skip news SLOT"))
        {
            name, slot,
        }.Asks<SkippedShape>(
            result => new(HttpMethod.Post, NodeClient.Path(
                result.GetValue(name)!,
                $"/skip?slot={Uri.EscapeDataString(result.GetValue(slot)!)}")),
            skipped => $"skipped the missing entries up to {skipped.Slot} in '{skipped.Topic}'");
    }

    private static Command End()
    {
        var name = Argument("NAME", "A topic that the node replicates.");
        return new Command("end",
            CommandHelp.Of(
                "Permanently ends this node's log in a topic.",
                "A final signed entry tells other nodes not to expect more. Published messages "
                + "stay, and a later publish begins a new log.",
                "gossip topics end news"))
        {
            name,
        }.Asks<EndShape>(
            result => new(HttpMethod.Post, NodeClient.Path(result.GetValue(name)!, "/end")),
            ended => $"ended this node's log in '{ended.Topic}'; a later publish begins a new log");
    }
}
