using System.CommandLine;
using System.Text;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip kv</c>: values under keys, which every node may change.</summary>
internal static class KvCommand
{
    public static Command Create(TimeProvider time) => new("kv",
        CommandHelp.Of(
            "Reads and writes replicated values, counters and sets.",
            "Every node accepts reads and writes, also when it is disconnected. The last write "
            + "wins, and concurrent writes are shown together until the next write. A public topic "
            + "keeps all writes forever; an owned topic with retention replaces old ones with "
            + "checkpoints.",
            "gossip kv put settings theme dark"))
    {
        Get(), Put().RequireUtf8(), Delete(), List(), Watch(time), Count().RequireUtf8(),
        Members().RequireUtf8(),
    };

    private static Argument<string> Topic() =>
        Argument("TOPIC", "The topic that contains the keys.");

    private static Argument<string> Key() =>
        Argument("KEY", "The key, of 1 to 256 bytes.").Check(PathSegment.RefusalOf);

    private static Task<JoinShape> JoinAsync(ClientCall call, string topic) =>
        call.Node.JoinForAsync(DurableFeature.Entities, topic, call.Terminal, call.Stop);

    private static Command Get()
    {
        var (topic, key) = (Topic(), Key());
        var after = Option<string?>("--after", "POSITION",
            "Wait for a write that was made on another node. Pass the position that it printed "
            + "with --json.");
        return new Command("get", CommandHelp.Of(
            "Prints the value under a key.",
            "Exits with 1 if there is none.",
            "gossip kv get settings theme"))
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
            CommandHelp.Of(
                "Writes a value under a key.",
                "The node joins the topic if it does not replicate it yet.",
                "gossip kv put settings theme dark"))
        {
            topic, key, value,
        }.Asks(async call =>
        {
            await JoinAsync(call, call.Result.GetValue(topic)!);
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
            CommandHelp.Of(
                "Removes the value under a key.",
                "A value that another node writes concurrently is kept.",
                "gossip kv del settings theme"))
        {
            topic, key,
        }.Asks<KeyShape>(
            result => new(HttpMethod.Delete, Path(result, topic, key)),
            (answer, call) => Print(answer, call));
    }

    private static Command List()
    {
        var topic = Topic();
        var prefix = OptionalArgument("PREFIX", "List only the keys that begin with this text.");
        var kind = Option("--kind", null, "The kind of keys to list.", "values")
            .AcceptOnly("values", "counters", "sets");
        return new Command("list", CommandHelp.Of(
            "Prints the keys of a topic, one per line.",
            "With --json, prints one object for each page of keys.",
            "gossip kv list settings"))
        {
            topic, prefix, kind,
        }.Asks(async call =>
        {
            var route = call.Result.GetValue(kind) is not "values" and var other ? other : "keys";
            var start = Uri.EscapeDataString(call.Result.GetValue(prefix) ?? "");
            for (var next = ""; next is not null;)
            {
                var path = NodeClient.Path(
                    call.Result.GetValue(topic)!,
                    $"/{route}?limit=1000&prefix={start}&after-key={Uri.EscapeDataString(next)}");
                next = (await call.ShowAsync<KeysShape>(
                    new(HttpMethod.Get, path),
                    page => Array.ForEach(page.Keys, call.Terminal.PrintItem))).Next;
            }

            return ExitCode.Done;
        });
    }

    private static Command Watch(TimeProvider time)
    {
        var (topic, key) = (Topic(), Key());
        var count = Option<long?>("--count", "N", "Exit after this number of values.")
            .Check(AtLeastOne);
        return new Command("watch", CommandHelp.Of(
            "Prints the value under a key, and then each new one.",
            "gossip kv watch settings theme"))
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
                () => long.MaxValue - left, () => "the value will be printed again", stop);
        });
    }

    private static Command Count()
    {
        var (topic, key) = (Topic(), Key());
        var number = new Argument<long?>("NUMBER")
        {
            Description = "A number to add first. It can be negative.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var id = Option<string?>("--command-id", "ID", "An id that makes a retry count only once.");
        return new Command("count", CommandHelp.Of(
            "Prints a counter, or adds to it.",
            "gossip kv count stats visits 1"))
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
        var add = Option<string[]>("--add", "TEXT", "Add an element. Can be repeated.");
        var remove = Option<string[]>(
            "--remove", "TEXT", "Remove an element, unless another node adds it concurrently.");
        return new Command("members", CommandHelp.Of(
            "Prints a set, one element per line, or changes it.",
            "gossip kv members teams blue --add alice"))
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
            await JoinAsync(call, call.Result.GetValue(topic)!);
        }

        await call.ShowAsync<T>(
            new(change is null ? HttpMethod.Get : HttpMethod.Post, path) { Content = change },
            answer => Array.ForEach(lines(answer), call.Terminal.PrintItem));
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
            call.Terminal.Note($"written concurrently: {other}");
        }
    }

    private static string Path(
        ParseResult result, Argument<string> topic, Argument<string> key, string what = "keys") =>
        NodeClient.Path(
            result.GetValue(topic)!,
            $"/{what}/{NodeClient.EncodeSegment(result.GetValue(key)!)}");
}
