using System.CommandLine;
using System.Net.Http.Headers;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip latest</c>: reads and writes the values of a latest-value topic.</summary>
internal static class LatestCommand
{
    public static Command Create(TimeProvider time) => new("latest",
        CommandHelp.Of(
            "Reads and writes the newest value of each key.",
            "A latest-value topic deletes superseded values, so its size depends on its keys and "
            + "not on its history. Every node accepts reads and writes, also when it is "
            + "disconnected.",
            "gossip latest put prices apple 1.20"))
    {
        Put().RequireUtf8(), Get(), Delete(), List(), Watch(time),
        LatestTopicCommands.Enable(), LatestTopicCommands.Status(), LatestTopicCommands.Snapshot(),
    };

    private static Command Put()
    {
        var topic = LatestTopicCommands.Topic();
        var key = Key();
        var value = Argument("VALUE", "Any text.");
        var type = PublishInputOptions.CreateTypeOption("The content type. Default: plain text.");
        var timeToLive = DurationOption.Create(
            "--ttl", "The time after which the key counts as deleted, such as 30s or 2h.");
        var version = Version();
        var acks = new AcksOptions();
        var command = new Command("put", CommandHelp.Of(
            "Writes the value of a key.",
            "If necessary, the node joins the topic and enables latest values for it.",
            "gossip latest put prices apple 1.20"))
        {
            topic, key, value, type, timeToLive, version,
        };
        acks.AddWaitingTo(command);
        return command.Asks(async call =>
        {
            var result = call.Result;
            var query = acks.Of(result) with
            {
                TimeToLive = result.GetValue(timeToLive),
                Version = result.GetValue(version),
            };
            using var content = new StringContent(result.GetValue(value)!);
            if (result.GetValue(type) is { } given)
            {
                content.Headers.ContentType = MediaTypeHeaderValue.Parse(given);
            }

            await LatestTopicCommands.EnableIfMayAsync(call, result.GetValue(topic)!);
            await call.ShowAsync<LatestReceiptShape>(
                new(HttpMethod.Put, $"{PathOf(result, topic, key)}{query}") { Content = content },
                receipt => WarnIfSuperseded(receipt, call.Terminal));
            return ExitCode.Done;
        });
    }

    private static Command Get()
    {
        var topic = LatestTopicCommands.Topic();
        var key = Key();
        var wait = Wait();
        return new Command("get", CommandHelp.Of(
            "Prints the value of a key.",
            "Exits with 1 if there is none. A value that is not UTF-8 is printed in Base64.",
            "gossip latest get prices apple"))
        {
            topic, key, wait,
        }.Asks(async call =>
        {
            var path = PathOf(call.Result, topic, key) + WaitQuery(call.Result, wait, '?');
            try
            {
                await call.ShowAsync<LatestValueShape>(
                    new(HttpMethod.Get, path),
                    value => call.Terminal.Print(LatestText.Of(value, call.Terminal)));
                return ExitCode.Done;
            }
            catch (CommandException e) when (e.Code == "latest-key-unknown")
            {
                // A script must be able to tell a missing key from a refused request.
                throw CommandException.Failed(e.Code, e.Message);
            }
        });
    }

    private static Command Delete()
    {
        var topic = LatestTopicCommands.Topic();
        var key = Key();
        var version = Version();
        var acks = new AcksOptions();
        var command = new Command("delete", CommandHelp.Of(
            "Deletes a key.",
            "It also succeeds if the key has no value.",
            "gossip latest delete prices apple"))
        {
            topic, key, version,
        };
        acks.AddWaitingTo(command);
        return command.Asks<LatestReceiptShape>(
            result =>
            {
                var query = acks.Of(result) with { Version = result.GetValue(version) };
                return new(HttpMethod.Delete, $"{PathOf(result, topic, key)}{query}");
            },
            (receipt, call) => WarnIfSuperseded(receipt, call.Terminal));
    }

    private static Command List()
    {
        var topic = LatestTopicCommands.Topic();
        var prefix = Prefix();
        var wait = Wait();
        return new Command("list", CommandHelp.Of(
            "Prints keys and their values.",
            "Each line has a key, a tab and the value, with line breaks escaped. With --json, it "
            + "prints one object for each page of values.",
            "gossip latest list prices"))
        {
            topic, prefix, wait,
        }.Asks(async call =>
        {
            var path = NodeClient.Path(
                call.Result.GetValue(topic)!,
                $"/latest/values{QueryOf(call.Result, prefix, wait)}&limit=1000");
            for (var after = ""; after is not null;)
            {
                var shown = await call.ShowAsync<LatestPageShape>(
                    new(HttpMethod.Get, $"{path}&after-key={Uri.EscapeDataString(after)}"),
                    page => Array.ForEach(page.Values, value =>
                        call.Terminal.PrintItem(LatestText.LineOf(value, call.Terminal))));
                after = shown.Next;
            }

            return ExitCode.Done;
        });
    }

    private static Command Watch(TimeProvider time)
    {
        var topic = LatestTopicCommands.Topic();
        var prefix = Prefix();
        var wait = Wait();
        var count = Option<long?>("--count", "N", "Exit after this number of lines.")
            .Check(AtLeastOne);
        return new Command("watch", CommandHelp.Of(
            "Prints the current values, and then each change.",
            "Each line has put, a key and its value, or delete and a key, separated by tabs.",
            "gossip latest watch prices"))
        {
            topic, prefix, wait, count,
        }.Follows((result, connect, terminal, stop) =>
        {
            var path = NodeClient.Path(
                result.GetValue(topic)!, $"/latest/watch{QueryOf(result, prefix, wait)}");
            var printed = 0L;
            return new StreamRetry(terminal, time).RunAsync(
                async ended =>
                {
                    using var node = connect();
                    await foreach (var change in
                        node.ReadAsync(path, null, ApiJson.Of<LatestChangeShape>(), ended))
                    {
                        terminal.PrintItem(LineOf(change, terminal));
                        if (++printed == result.GetValue(count))
                        {
                            return true;
                        }
                    }

                    return false;
                },
                () => printed,
                () => "the current values will be printed again, but no missed deletions", stop);
        });
    }

    private static void WarnIfSuperseded(LatestReceiptShape receipt, Terminal terminal)
    {
        if (receipt.Superseded)
        {
            terminal.Warn(
                "The write has changed nothing, because the key has a higher version. --at takes "
                + "Unix microseconds.");
        }
    }

    private static Argument<string> Key() =>
        Argument("KEY", "The key, of 1 to 1,024 bytes.").Check(PathSegment.RefusalOf);

    private static Argument<string?> Prefix() =>
        OptionalArgument("PREFIX", "Only the keys that begin with this text.");

    private static Option<bool> Wait() =>
        Flag("--wait",
            "Fail unless the node has caught up once. With false, do not wait for that.");

    private static string WaitQuery(ParseResult result, Option<bool> wait, char separator) =>
        result.GetResult(wait) is { Implicit: false }
            ? $"{separator}wait={result.GetValue(wait)}"
            : "";

    private static Option<long?> Version() => Option<long?>("--at", "VERSION",
        "The version of the write, in Unix microseconds. The highest one wins. Default: now.");

    private static string PathOf(
        ParseResult result, Argument<string> topic, Argument<string> key) => NodeClient.Path(
        result.GetValue(topic)!,
        $"/latest/values/{NodeClient.EncodeSegment(result.GetValue(key)!)}");

    private static string QueryOf(
        ParseResult result, Argument<string?> prefix, Option<bool> wait) =>
        $"?prefix={Uri.EscapeDataString(result.GetValue(prefix) ?? "")}"
        + WaitQuery(result, wait, '&');

    private static string LineOf(LatestChangeShape change, Terminal terminal) =>
        terminal.IsJson ? ApiJson.Text(change)
        : change.Current is { } value ? $"put\t{LatestText.LineOf(value, terminal)}"
        : $"delete\t{LatestText.EscapeTabs(change.Key)}";
}
