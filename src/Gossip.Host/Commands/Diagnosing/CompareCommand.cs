using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip compare</c>: prints the causal order of two messages.</summary>
internal static class CompareCommand
{
    public static Command Create()
    {
        var topic = Argument("TOPIC", "The topic of both messages.");
        var first = Argument(
            "FIRST",
            "A message as ENTRY or ENTRY:INDEX, which publish and tail print with --json. The "
            + "first 8 digits of ENTRY suffice, and the default INDEX is 0.");
        var second = Argument("SECOND", "The message with which to compare it.");
        return new Command("compare", CommandHelp.Of(
            "Tells whether one message happened before another.",
            "Compares their vector clocks, and prints before, after, concurrent, same or unknown. "
            + "Exits with 1 if the order is unknown.",
            "gossip compare news 5f1c9a20 e6a2b9ff"))
        {
            topic,
            first,
            second,
        }.Asks(async call =>
        {
            var path = TraceCommand.Path(
                NodeClient.Path(call.Result.GetValue(topic)!, "/causality"),
                ("first", call.Result.GetValue(first)),
                ("second", call.Result.GetValue(second)));
            var answer = await call.ShowAsync<CausalityShape>(
                new(HttpMethod.Get, path),
                shape => call.Terminal.Print(
                    shape.Reason is null ? shape.Order : $"{shape.Order}: {shape.Reason}"));
            return answer.Reason is null ? ExitCode.Done : ExitCode.Failed;
        });
    }
}
