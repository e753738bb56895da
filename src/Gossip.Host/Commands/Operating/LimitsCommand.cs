using System.CommandLine;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Commands;

/// <summary><c>gossip limits</c>: shows the use, largest user and option of each limit.</summary>
internal static class LimitsCommand
{
    public static Command Create() => new Command("limits",
        CommandHelp.Of(
            "Shows how much of each limit is used.",
            "Also counts how often each limit was reached. For a limit that applies per peer, "
            + "address or topic, the highest use is shown. Rates cover the last second.",
            "gossip limits"))
        .Asks<LimitsShape>(
            _ => new(HttpMethod.Get, "/limits"),
            (answer, call) => call.Terminal.Table(answer.Limits,
                ("LIMIT", l => l.Limit), ("USE", l => l.Use is { } use ? use : "-"),
                ("MAX", l => l.Max == 0 ? "none" : l.Max), ("REACHED", l => l.Rejected),
                ("OPTION", l => l.Option), ("TOP USER", l => l.Who)));
}
