using System.CommandLine;
using System.Text;
using Gossip.Host.Api;
using Gossip.Host.Client;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip kv</c>: values under keys, which every node may change.</summary>
internal static class KeyValueCommand
{
    public static Command Create(TimeProvider time) => new("kv",
        "Values under keys, in a topic that several nodes carry. Each node takes reads and writes, "
        + "also alone; the last write counts. Writes that did not know each other are shown "
        + "together until the next one. A public topic keeps every write for ever; one with an "
        + $"owner and --keep gets checkpoints instead.\n\n{ExitCode.Explanation}")
    {
        Get(), Put(), Delete(), Watch(time), Count(), Members(),
    };

    private static Argument<string> Topic() => Argument("TOPIC", "Topic that holds the keys.");

    private static Argument<string> Key() => Argument("KEY", "1 to 256 bytes.");

    private static Command Get()
    {
        var (topic, key) = (Topic(), Key());
        var after = Option<string?>("--after", "POSITION",
            "Waits for a write to another node: the position that its --json printed.");
        return new Command("get", "Prints the value under a key; exit 1 when there is none.")
        {
            topic, key, after,
        }.Asks(async call =>
        {
            var path = Path(call.Result, topic, key) + (call.Result.GetValue(after) is { } position
                ? $"?after={Uri.EscapeDataString(position)}"
                : "");
            var answer = await call.ShowAsync<KeyShape>(
                new(HttpMethod.Get, path), answer => Print(answer, call));
            return answer.Value is null ? ExitCode.Failed : ExitCode.Done;
        });
    }

    private static Command Put()
    {
        var (topic, key) = (Topic(), Key());
        var value = Argument("VALUE", "Any text.");
        return new Command("put",
            "Writes a value under a key. A topic that the node does not carry yet is joined.")
        {
            topic, key, value,
        }.Asks(async call =>
        {
            await call.Node.JoinIfMayAsync(
                call.Result.GetValue(topic)!, call.Terminal, call.Stop);
            await call.ShowAsync<KeyShape>(
                new(HttpMethod.Put, Path(call.Result, topic, key))
                {
                    Content = new ByteArrayContent(
                        Encoding.UTF8.GetBytes(call.Result.GetValue(value)!)),
                },
                _ => { });
            return ExitCode.Done;
        });
    }

    private static Command Delete()
    {
        var (topic, key) = (Topic(), Key());
        return new Command("del",
            "Removes the value under a key; what another node writes at the same time stays.")
        {
            topic, key,
        }.Asks<KeyShape>(
            result => new(HttpMethod.Delete, Path(result, topic, key)),
            (answer, call) => Print(answer, call));
    }

    private static Command Watch(TimeProvider time)
    {
        var (topic, key) = (Topic(), Key());
        var count = Option<long?>("--count", "N", "End after so many values.")
            .Check(EventsCommand.AtLeastOne);
        return new Command("watch", "Prints the value under a key, then each new one.")
        {
            topic, key, count,
        }.Follows(async (result, connect, terminal, stop) =>
        {
            var (path, left) = (
                Path(result, topic, key, "watch"), result.GetValue(count) ?? long.MaxValue);
            await new StreamRetry(terminal, time).RunAsync(
                async ended =>
                {
                    using var node = connect();
                    await foreach (var value in node.ReadAsync(
                        path, null, ApiJson.Of<KeyShape>(), ended))
                    {
                        terminal.Print(terminal.IsJson ? ApiJson.Text(value) : value.Value ?? "");
                        if (--left == 0)
                        {
                            return true;
                        }
                    }

                    return false;
                },
                () => long.MaxValue - left, () => "the value is printed again", stop);
        });
    }

    private static Command Count()
    {
        var (topic, key) = (Topic(), Key());
        var number = new Argument<long?>("NUMBER")
        {
            Description = "Is added first; may be negative.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var id = Option<string?>("--command-id", "ID", "A retry with the same one counts once.");
        return new Command("count", "Prints the counter under a key: the sum of all that is added.")
        {
            topic, key, number, id,
        }.Asks(call => ChangeAsync<CounterShape>(
            call, topic, Path(call.Result, topic, key, "counters"),
            call.Result.GetValue(number) is { } add
                ? ApiJson.Content(new CounterChangeShape(add, call.Result.GetValue(id)))
                : null,
            counter => [$"{counter.Value}"]));
    }

    private static Command Members()
    {
        var (topic, key) = (Topic(), Key());
        var add = Option<string[]>("--add", "TEXT", "Adds a member; may be repeated.");
        var remove = Option<string[]>(
            "--remove", "TEXT", "Removes a member, unless another node adds it at the same time.");
        return new Command("members", "Prints the set under a key, one member a line.")
        {
            topic, key, add, remove,
        }.Asks(call => ChangeAsync<SetShape>(
            call, topic, Path(call.Result, topic, key, "sets"),
            new SetChangeShape(call.Result.GetValue(add), call.Result.GetValue(remove))
                is ({ Add: [_, ..] } or { Remove: [_, ..] }) and var change
                ? ApiJson.Content(change)
                : null,
            set => set.Members));
    }

    /// <summary>Posts a change, or only reads without one, and prints the answer.</summary>
    private static async Task<int> ChangeAsync<T>(
        ClientCall call, Argument<string> topic, string path, HttpContent? change,
        Func<T, string[]> lines)
    {
        if (change is not null)
        {
            await call.Node.JoinIfMayAsync(call.Result.GetValue(topic)!, call.Terminal, call.Stop);
        }

        await call.ShowAsync<T>(
            new(change is null ? HttpMethod.Get : HttpMethod.Post, path) { Content = change },
            answer => Array.ForEach(lines(answer), call.Terminal.Print));
        return ExitCode.Done;
    }

    private static void Print(KeyShape answer, ClientCall call)
    {
        if (answer.Value is { } value)
        {
            call.Terminal.Print(value);
        }

        foreach (var other in answer.Concurrent)
        {
            call.Terminal.Note($"written at the same time: {other}");
        }
    }

    private static string Path(
        ParseResult result, Argument<string> topic, Argument<string> key, string what = "keys") =>
        NodeClient.Path(
            result.GetValue(topic)!, $"/{what}/{Uri.EscapeDataString(result.GetValue(key)!)}");
}
