using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip group</c>: shows and resets consumer groups, and their dead letters.
/// </summary>
internal static class GroupCommand
{
    /// <summary>Workers must report their progress between two calls, or they repeat it.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public static Command Create(TimeProvider time) => new("group",
        CommandHelp.Of(
            "Manages consumer groups.",
            "The workers of a consumer group share the messages of a topic. To run a worker, use "
            + "gossip work or gossip tail --group.",
            "gossip group list"))
    {
        List(), Show(), Reset(), DeadLetters(), Retry(time),
    };

    private static Command List()
    {
        var topic = OptionalArgument("TOPIC", "List only this topic's groups.");
        return new Command("list",
            CommandHelp.Of(
                "Lists consumer groups with their workers, lag, duplicates and dead letters.",
                "LAG and LOST count entries, which can hold several messages.",
                "gossip group list orders"))
        {
            topic,
        }.Asks<GroupsShape>(
            result => new(HttpMethod.Get, result.GetValue(topic) is { } name
                ? NodeClient.Path(name, "/groups")
                : "/groups"),
            (answer, call) => Print(answer.Groups, call.Terminal));
    }

    private static Command Show() => One(
        new("show", CommandHelp.Of(
            "Shows a consumer group and each of its workers.",
            "gossip group show orders invoicing")),
        (call, path) => call.ShowAsync<GroupShape>(new(HttpMethod.Get, path), group =>
        {
            Print([group], call.Terminal);
            call.Terminal.Print("");
            call.Terminal.Table(group.Workers,
                ("WORKER", w => w.Name), ("STATE", w => w.State), ("BUCKETS", w => w.Buckets),
                ("NODE", w => w.Node));
        }));

    private static Command Reset()
    {
        var position = Argument("POSITION",
            "The position of this node to continue after: a number, an event's id, start or now.");
        var create = Flag("--create", "Create the group if it does not exist.");
        return One(
            new("reset", CommandHelp.Of(
                "Moves a consumer group to another position, on all nodes.",
                "Its workers can keep running.",
                "gossip group reset orders invoicing start"))
            {
                position, create,
            },
            (call, path) => call.ShowAsync<GroupShape>(
                new(HttpMethod.Post, $"{path}/reset")
                {
                    Content = ApiJson.Content(new GroupResetShape(
                        call.Result.GetValue(position), call.Result.GetValue(create))),
                },
                group => call.Terminal.Print(
                    $"reset group '{group.Name}' of '{group.Topic}'; its lag is {group.Lag}")));
    }

    private static Command DeadLetters() => One(
        new("dead-letters", CommandHelp.Of(
            "Shows the dead letters that have not been sent back.",
            "Prints the time, the message's id and the error. --json adds the message itself.",
            "gossip group dead-letters orders invoicing")),
        async (call, path) =>
        {
            for (long after = -1, next = 0; next > after;)
            {
                var page = await call.Node.GetAsync(
                    $"{path}/dead-letters?after={next}", ApiJson.Shared.PageShape, call.Stop);
                (after, next) = (next, page.Next);
                foreach (var letter in page.Entries.SelectMany(ResponseMapper.Stream))
                {
                    call.Terminal.Print(
                        call.Terminal.IsJson ? ApiJson.Text(letter) : LineOf(letter));
                }
            }
        });

    private static Command Retry(TimeProvider time) => One(
        new("retry", CommandHelp.Of(
            "Sends all dead letters back, so that the group handles their messages again.",
            "gossip group retry orders invoicing")),
        async (call, path) =>
        {
            var total = new SentBackShape(0, 0, HasMore: true);
            while (total.HasMore)
            {
                await Task.Delay(total.SentBack > 0 ? RetryPause : TimeSpan.Zero, time, call.Stop);
                var last = await call.Node.SendAsync<SentBackShape>(
                    new(HttpMethod.Post, $"{path}/retry"), call.Stop);
                total = last with { SentBack = total.SentBack + last.SentBack };
            }

            call.Terminal.Print(call.Terminal.IsJson
                ? ApiJson.Text(total)
                : $"dead letters sent back: {total.SentBack}" + (total.Unavailable == 0
                    ? ""
                    : $"; kept because this node no longer has the message: {total.Unavailable}"));
        });

    /// <summary>Adds the arguments that name a group. The action gets the group's path.</summary>
    private static Command One(Command command, Func<ClientCall, string, Task> act)
    {
        var topic = Argument("TOPIC", "The group's topic.");
        var group = Argument("GROUP", "The group's name.");
        command.Arguments.Insert(0, topic);
        command.Arguments.Insert(1, group);
        return command.Asks(async call =>
        {
            await act(
                call, GroupClient.Path(call.Result.GetValue(topic)!, call.Result.GetValue(group)!));
            return ExitCode.Done;
        });
    }

    private static void Print(GroupShape[] groups, Terminal terminal)
    {
        terminal.Table(groups,
            ("TOPIC", g => g.Topic), ("GROUP", g => g.Name), ("WORKERS", g => g.Workers.Length),
            ("LAG", g => g.Lag), ("DUPLICATES", g => g.Duplicates), ("LOST", g => g.LostEntries),
            ("DEAD LETTERS", g => g.DeadLetters));
        foreach (var group in groups)
        {
            Array.ForEach(group.Problems, problem =>
                terminal.Warn($"group '{group.Name}' of '{group.Topic}': {problem}"));
        }
    }

    private static string LineOf(StreamShape letter) => ControlCharacters.Escape(
        $"{Terminal.Time(letter.Time)}  {letter.Headers?.GetValueOrDefault("dead-letter-id")}  "
        + letter.Headers?.GetValueOrDefault("dead-letter-error")?.ReplaceLineEndings(" "));
}
