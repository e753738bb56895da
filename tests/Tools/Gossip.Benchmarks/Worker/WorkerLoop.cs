using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// The inside of a measured process, of whichever system: it publishes, counts what is delivered,
/// and answers each line of JSON with one.
/// </summary>
internal abstract class WorkerLoop
{
    protected Receiver Receiver { get; } = new();

    public async Task<int> RunAsync(TextReader input, TextWriter output)
    {
        // The console reads synchronously, whatever is called: not on a thread of the pool.
        while (await Task.Factory.StartNew(
            input.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            is { } line)
        {
            var question = JsonNode.Parse(line)!.AsObject();
            var what = question["do"]!.GetValue<string>();
            await output.WriteLineAsync((await TryAsync(what, question)).ToJsonString());
            await output.FlushAsync();
            if (what == "stop")
            {
                return 0;
            }
        }

        // Whoever drove it is gone.
        return 1;
    }

    /// <summary>Connects and subscribes; returns the address at which others find it.</summary>
    protected abstract Task<string> StartAsync(string[] others, JsonObject question);

    /// <summary>Completes when the system has acknowledged the payload, if it does that.</summary>
    protected abstract Task PublishAsync(byte[] payload);

    protected virtual async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what switch
        {
            "ping" => [],
            "start" => new()
            {
                ["address"] = await StartAsync(
                    [.. question["bootstrap"]!.AsArray().GetValues<string>()], question),
            },
            "arm" => Do(() => Receiver.Arm(question["phase"]!.GetValue<int>())),
            "publish" => await new Publisher(PublishAsync, question).RunAsync(),
            "poll" => Receiver.Report(),
            "latencies" => Receiver.Latencies(),
            _ => throw new BenchmarkException($"unknown: {what}"),
        };

    /// <summary>Whether the question "start" asks for a subscriber.</summary>
    protected static bool Subscribes(JsonObject question) => (bool?)question["subscribes"] ?? true;

    protected static JsonObject Do(Action action)
    {
        action();
        return [];
    }

    private async Task<JsonObject> TryAsync(string what, JsonObject question)
    {
        try
        {
            return await AnswerAsync(what, question);
        }
        catch (Exception e) when (e is GossipException or BenchmarkException)
        {
            return new() { ["error"] = e.Message };
        }
    }
}
