using System.CommandLine;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip subscription</c>: lists, moves and removes named subscriptions.</summary>
internal static class SubscriptionCommand
{
    private const string Reader = "gossip subscription reset";

    public static Command Create() => new("subscription",
        CommandHelp.Of(
            "Manages named subscriptions.",
            "A named subscription is a consumer whose position the node stores. To read one, use "
            + "gossip tail --name.",
            "gossip subscription list"))
    {
        List(), Reset(), Remove(),
    };

    private static Command List()
    {
        var topic = OptionalArgument("TOPIC", "List only this topic's subscriptions.");
        var all = Flag(
            "--all", "Also list those by which entities and latest values hold back retention.");
        return new Command("list",
            CommandHelp.Of(
                "Lists named subscriptions with their lag and reader.",
                LagText.Help,
                "gossip subscription list news"))
        {
            topic, all,
        }.WithWide().Asks<SubscriptionsShape>(
            result => new(HttpMethod.Get, result.GetValue(topic) is { } name
                ? NodeClient.Path(name, "/subscriptions")
                : "/subscriptions"),
            (answer, call) => call.Terminal.Table(
                answer.Subscriptions.Where(
                    s => call.Result.GetValue(all) || !RetentionHolds.IsAnyHold(s.Name)),
                ("TOPIC", s => call.Names.Topic(s.Topic)),
                ("NAME", s => s.Name), ("POSITION", s => s.ToPosition()),
                ("LAG", s => s.Lag), ("MESSAGES", LagText.Messages), ("OLDEST", LagText.Oldest),
                ("READER", s => s is { Reader: { } reader, Since: { } since }
                    ? reader + (call.Terminal.IsWide ? $" since {Terminal.Time(since)}" : "")
                        + (s.BlockedAt is { } at ? $", waiting at unreadable message {at}" : "")
                    : "")));
    }

    private static Command Reset()
    {
        var position = Argument(
            "POSITION", "The position to continue after: a number, an event's id, start or now.");
        return One("reset",
            CommandHelp.Of(
                "Moves a named subscription to another position.",
                "This is refused while the subscription has a reader, unless that reader waits at "
                + "a message that it cannot read.",
                "gossip subscription reset news billing start"),
            [position],
            async (call, found) => await call.ShowAsync<SubscriptionShape>(
                SubscriptionCursor.Put(SubscriptionCursor.Path(found.Topic, found.Name), new(
                    await ToAsync(call, call.Result.GetValue(position)!, found.Topic), Reader)),
                moved => call.Terminal.Print(
                    $"subscription '{moved.Name}' of '{moved.Topic}' now continues after "
                    + $"{moved.ToPosition()} (was {found.ToPosition()}); its lag is {moved.Lag}")));
    }

    private static Command Remove() => One("remove",
        CommandHelp.Of(
            "Removes a named subscription. The topic keeps its messages.",
            "gossip subscription remove news billing"), [],
        (call, found) => call.ShowAsync<SubscriptionShape>(
            new(HttpMethod.Delete, SubscriptionCursor.Path(found.Topic, found.Name)),
            _ => call.Terminal.Print(
                $"removed subscription '{found.Name}' of '{found.Topic}' (its position was "
                + $"{found.ToPosition()})")));

    /// <summary>
    /// Command for an existing subscription: a misspelt name must not create another.
    /// </summary>
    private static Command One(
        string verb, string description, Argument[] more,
        Func<ClientCall, SubscriptionShape, Task> act)
    {
        var topic = Argument("TOPIC", "The subscription's topic.");
        var name = Argument("NAME", "The subscription's name.");
        var command = new Command(verb, description) { topic, name };
        Array.ForEach(more, command.Arguments.Add);
        return command.Asks(async call =>
        {
            await act(call, await FindAsync(
                call, call.Result.GetValue(topic)!, call.Result.GetValue(name)!));
            return ExitCode.Done;
        });
    }

    private static async Task<SubscriptionShape> FindAsync(
        ClientCall call, string topic, string name)
    {
        var all = await call.Node.GetAsync(
            NodeClient.Path(topic, "/subscriptions"), ApiJson.Shared.SubscriptionsShape, call.Stop);
        return all.Subscriptions.FirstOrDefault(subscription => subscription.Name == name)
            ?? throw new CommandException(ExitCode.Refused, "subscription-unknown",
                $"Topic '{topic}' has no subscription '{name}' on this node. Its subscriptions "
                + "are: "
                + string.Join(", ", all.Subscriptions.Select(s => s.Name).DefaultIfEmpty("none"))
                + ". Create one with: "
                + ShellCommand.Format(
                    "gossip tail", [topic], ShellCommand.Option("--name", name) + call.Again));
    }

    private static async Task<ReadPosition> ToAsync(ClientCall call, string text, string topic) =>
        text switch
        {
            "start" => ReadPosition.Start,
            "now" => ReadPosition.AfterEntry((await call.Node.GetAsync(
                NodeClient.Path(topic), ApiJson.Shared.TopicShape, call.Stop)).Position),
            _ when ReadPosition.TryParse(text, out var position) => position.Value,
            _ => throw CommandException.Usage(
                $"The position must be a number, start or now, not '{text}'."),
        };
}
