using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip erase</c>: erases the payloads of an entry on all nodes.</summary>
internal static class EraseCommand
{
    public static Command Create()
    {
        var id = Argument(
            "ENTRY-ID",
                "The entry's id of 64 hexadecimal digits, as publish and tail print it with "
                + "--json.");
        var force = Flag("--force",
            "Erase messages with the header gossip-key. Use it only if no node has enabled latest "
            + "values for the topic.");
        return new Command("erase",
            CommandHelp.Of(
                "Erases the messages of an entry on all nodes.",
                "Only the entry's author and the topic's owner can erase it. The entry keeps its "
                + "place in the log, without its messages.",
                "gossip erase ENTRY-ID"))
        {
            id, force,
        }.Asks<ErasedShape>(
            result => new(
                HttpMethod.Post,
                $"/entries/{NodeClient.EncodeSegment(result.GetValue(id)!)}/erase"
                + (result.GetValue(force) ? "?force=true" : "")),
            erased => $"erased {erased.Entry}");
    }
}
