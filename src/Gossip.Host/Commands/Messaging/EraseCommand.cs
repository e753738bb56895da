using System.CommandLine;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip erase</c>: erases a message, or those with a key, on all nodes.</summary>
internal static class EraseCommand
{
    public static Command Create()
    {
        var target = Argument(
            "ID-OR-TOPIC",
            "The id of a message, which is its entry's id, a colon and its index, as publish and "
            + "tail print them with --json. The id of an entry alone erases all its messages. With "
            + "--partition-key, give the topic instead.");
        var key = Option<string?>("--partition-key", "KEY",
            "Erase all messages with this key in the topic, with their dead letters and those that "
            + "are delayed.")
            .Check(text => text is "" ? "The partition key is empty." : null);
        var force = Flag("--force",
            "Erase an entry with several messages, or messages with the header gossip-key. Do the "
            + "latter only if no node has enabled latest values for the topic.");
        return new Command("erase",
            CommandHelp.Of(
                "Erases a message, or all messages with a partition key, on all nodes.",
                "All other messages keep their places. Ask the node that has published the "
                + "messages, or any instance of its shared database. If some cannot be erased, the "
                + "command lists them and fails.",
                "gossip erase orders --partition-key customer-17"))
        {
            target, key, force,
        }.Asks(async call =>
        {
            var segment = NodeClient.EncodeSegment(call.Result.GetValue(target)!);
            var forced = $"force={(call.Result.GetValue(force) ? "true" : "false")}";
            if (call.Result.GetValue(key) is { } text)
            {
                var query = $"{PublishQuery.PartitionKey}={Uri.EscapeDataString(text)}&{forced}";
                await call.ShowAsync<KeyErasure>(
                    new(HttpMethod.Post, $"/topics/{segment}/erase?{query}"),
                    erased => call.Terminal.Print($"erased {erased}"));
            }
            else
            {
                await call.ShowAsync<ErasedShape>(
                    new(HttpMethod.Post, $"/entries/{segment}/erase?{forced}"),
                    erased => call.Terminal.Print($"erased {erased.Entry}"));
            }

            return ExitCode.Done;
        });
    }
}
