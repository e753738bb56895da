using System.CommandLine;
using System.Text.Json;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip events</c>: prints a node's events as they happen.</summary>
internal static class EventsCommand
{
    public static Command Create(TimeProvider time)
    {
        var count = Option<long?>("--count", "N",
            "Exit after this number of events.").Check(AtLeastOne);
        return new Command("events",
            CommandHelp.Of(
                "Prints a node's events as they happen.",
                "Events include created, received, peer-added, peer-removed, dial-failed, "
                + "exchanged, closed, partition-suspected, partition-healed, twin and "
                + "actor-parked. The event missed says how many events this command was too slow "
                + "to read.",
                "gossip events --count 20"))
        {
            count,
        }.Follows((result, connect, terminal, stop) =>
            FollowAsync(connect, terminal, result.GetValue(count) ?? long.MaxValue, time, stop));
    }

    private static async Task FollowAsync(
        Func<NodeClient> connect, Terminal terminal, long max, TimeProvider time,
        CancellationToken stop)
    {
        var printed = 0L;
        using (var first = connect())
        {
            // An unreachable node is an error at the start only; later the connection is retried.
            await new StreamRetry(terminal, time)
                .BeginAsync(() => first.GetAsync("/version", stop), stop);
        }

        await new StreamRetry(terminal, time).RunAsync(
            async ended =>
            {
                using var node = connect();
                var events = node.ReadAsync(
                    "/events", null, EventJson.Shared.EventShape, ended);
                await foreach (var happened in events)
                {
                    terminal.Print(terminal.IsJson
                        ? JsonSerializer.Serialize(happened, EventJson.Shared.EventShape)
                        : Line(happened));
                    if (++printed == max)
                    {
                        return true;
                    }
                }

                return false;
            },
            () => printed, () => "events are missed until the connection is restored", stop);
    }

    private static string Line(EventShape e) =>
        $"{DateTimeOffset.FromUnixTimeMilliseconds(e.Time):HH:mm:ss.fff}  {e.Event,-19}  "
        + Text(e);

    private static string Text(EventShape e) => e.Event switch
    {
        "created" or "received" =>
            $"{e.Topic}  {e.Log} #{e.Seq}  {Plural.Messages(e.Payloads ?? 0)}  {e.Entry}",
        "peer-added" => $"{e.Peer}  {e.Address}",
        "peer-removed" => $"{e.Peer}  {e.Address}: {e.Reason}",
        "dial-failed" => $"{e.Address}: {e.Reason}",
        "exchanged" =>
            $"{e.Peer}  {OutcomeText.Of(e.Outcome)}: sent {e.Sent}, received {e.Received}, "
            + $"{e.Seconds:F3} s",
        "closed" => $"{e.Topic}  {e.Log} from #{e.Slot}, {e.Kind}, {e.Undelivered} withdrawn",
        "partition-suspected" => $"{e.Peer}  unreachable since {Terminal.Time(e.SilentSince ?? 0)}",
        "partition-healed" => $"{e.Peer}  in sync again after {e.Seconds:F3} s",
        "twin" => "another process is using this node's key: "
            + (e.Address is { } address ? $"at {address}" : $"it writes {e.Log}"),
        "actor-parked" => $"{e.Topic}/{e.Actor} at {e.Position}: {e.Error}  (gossip actor list)",
        "attested" => e.Weight == 0
            ? $"{e.Author} no longer trusts {e.Subject}"
            : $"{e.Author} trusts {e.Subject} with weight {e.Weight}",
        "missed" => $"{Plural.Of(e.Missed ?? 0, "event")}, because this command read too slowly",
        _ => "",
    };
}
