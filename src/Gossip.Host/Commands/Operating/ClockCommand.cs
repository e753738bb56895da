using System.CommandLine;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Commands;

/// <summary><c>gossip clock</c>: tells a node that its clock is right.</summary>
internal static class ClockCommand
{
    public static Command Create() => new("clock",
        CommandHelp.Of(
            "Confirms a clock that the node doubts.",
            "A node doubts its clock after a jump, or if no majority of its cluster members agrees "
            + "with it. gossip peers shows the differences.",
            "gossip clock confirm"))
    {
        new Command("confirm", CommandHelp.Of(
            "Declares that this node's clock is right.",
            "The node then publishes the delayed messages of absent nodes, and drops what has "
            + "expired. This lasts until the clock jumps again or the node restarts.",
            "gossip clock confirm"))
            .Asks<ClockConfirmedShape>(
                _ => new(HttpMethod.Post, "/clock/confirm"),
                clock => clock.WasInDoubt
                    ? "the clock is confirmed"
                    : "the node did not doubt its clock"),
    };
}
