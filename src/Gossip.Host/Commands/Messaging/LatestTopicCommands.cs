using System.CommandLine;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>The subcommands of <c>gossip latest</c> that concern a whole topic.</summary>
internal static class LatestTopicCommands
{
    public static Argument<string> Topic() => Argument("TOPIC", "The latest-value topic.");

    public static Command Enable()
    {
        var topic = Topic();
        var force = Flag("--force", "Proceed although the topic has messages without a key.");
        return new Command("enable", CommandHelp.Of(
            "Enables latest values for a topic on this node.",
            "The node joins the topic and remembers the choice. From then on, it deletes "
            + "superseded values, and also messages without a key.",
            "gossip latest enable prices"))
        {
            topic, force,
        }.Asks(async call =>
        {
            var joined = await JoinAsync(call, call.Result.GetValue(topic)!);
            await call.ShowAsync<LatestStatusShape>(
                EnableRequest(joined.Topic, call.Result.GetValue(force)),
                status => Print(status, call));
            return ExitCode.Done;
        });
    }

    public static Command Status()
    {
        var topic = Topic();
        return new Command("status", CommandHelp.Of(
            "Shows the size of a topic's values, and whether they are complete.",
            "gossip latest status prices"))
        {
            topic,
        }.Asks<LatestStatusShape>(
            result => new(HttpMethod.Get, NodeClient.Path(result.GetValue(topic)!, "/latest")),
            Print);
    }

    public static Command Snapshot()
    {
        var topic = Topic();
        var acceptGap = Flag("--accept-gap",
            "Write it although this node lacks entries. Their values are then lost on all nodes, "
            + "so use it only if no node has them.");
        return new Command("snapshot", CommandHelp.Of(
            "Writes a snapshot now.",
            "Nodes write snapshots by themselves. Force one to have the values of deleted keys "
            + "removed soon.",
            "gossip latest snapshot prices"))
        {
            topic, acceptGap,
        }.Asks<LatestStatusShape>(
            result => new(HttpMethod.Post, NodeClient.Path(
                result.GetValue(topic)!,
                $"/latest/snapshot?accept-gap={result.GetValue(acceptGap)}")),
            Print);
    }

    public static async Task EnableIfMayAsync(ClientCall call, string topic)
    {
        await JoinAsync(call, topic);
        try
        {
            await call.Node.SendAsync(EnableRequest(topic, force: false), call.Stop);
        }
        catch (CommandException e) when (e.Code == "scope-missing")
        {
            // The next request fails with advice, unless an administrator has enabled the topic.
        }
    }

    private static Task<JoinShape> JoinAsync(ClientCall call, string topic) =>
        call.Node.JoinForAsync(DurableFeature.LatestValues, topic, call.Terminal, call.Stop);

    private static HttpRequestMessage EnableRequest(string topic, bool force) =>
        new(HttpMethod.Post, NodeClient.Path(topic, $"/latest/enable?force={force}"));

    private static void Print(LatestStatusShape status, ClientCall call)
    {
        call.Terminal.Table<LatestStatusShape>(
            [status],
            ("TOPIC", s => s.Topic),
            ("KEYS", s => s.Keys),
            ("DELETIONS", s => s.Deletions),
            ("LIVE BYTES", s => s.LiveBytes),
            ("SNAPSHOTS", s => s.Snapshots),
            ("MALFORMED", s => s.Malformed),
            ("STATE", s => s.Incomplete ? "incomplete" : "complete"));
        if (status.Problem is { } problem)
        {
            call.Terminal.Warn(problem);
        }
    }
}
