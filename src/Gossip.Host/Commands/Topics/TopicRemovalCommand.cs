using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip topics leave</c> and <c>purge</c>, which delete a topic's messages.</summary>
internal static class TopicRemovalCommand
{
    public static Command Leave() => Removes(
        new("leave", CommandHelp.Of(
            "Stops replicating a topic, and deletes it on this node.",
            "Also deletes its subscriptions, consumer groups, dead letters and publish keys. "
            + "Other nodes keep the topic. You can join it again later.",
            "gossip topics leave news")),
        HttpMethod.Delete, "", "?all=true", "this node owns the topic",
        left => $"left topic '{left.Topic}' and deleted {Amount(left)} on this node");

    public static Command Purge() => Removes(
        new("purge", CommandHelp.Of(
            "Deletes a topic's messages on this node.",
            "They do not come back from peers, and the node goes on replicating new messages. In "
            + "an owned topic, the last entry of each log stays.",
            "gossip topics purge news")),
        HttpMethod.Post, "/purge", "", "a consumer group or a topic actor still needs them",
        purged => $"deleted {Amount(purged)} of topic '{purged.Topic}' on this node"
            + (purged.RemainingMessages == 0
                ? ""
                : $"; kept {Plural.Messages(purged.RemainingMessages)} in the last entries "
                    + "of its logs"));

    private static Command Removes(
        Command command, HttpMethod method, string route, string query, string risk,
        Func<TopicRemovalShape, string> text)
    {
        var name = Argument("NAME", "A topic that the node replicates.");
        var force = Flag("--force",
            "Proceed even if no connected peer holds some entries, a subscription has not "
            + $"acknowledged them, or {risk}.");
        command.Add(name);
        command.Add(force);
        return command.Asks<TopicRemovalShape>(
            result => new(method, NodeClient.Path(
                result.GetValue(name)!, route + (result.GetValue(force) ? "?force=true" : query))),
            text);
    }

    private static string Amount(TopicRemovalShape removal) =>
        $"{Plural.Messages(removal.Messages)} ({removal.Bytes} bytes)";
}
