using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>The measured process. Each question names a dimension, which it runs once.</summary>
internal sealed class GrowthWorker : WorkerLoop
{
    public const string Verb = "growth-worker";

    protected override Task<string> StartAsync(string[] others, JsonObject question) =>
        throw new NotSupportedException();

    protected override Task PublishAsync(byte[] payload) => throw new NotSupportedException();

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        await using var run = new GrowthRun(
            (string)question["directory"]!, (int)question["count"]!,
            TimeSpan.FromSeconds((double)question["seconds"]!));
        await Dimension.Named(what).RunAsync(run);
        return new() { ["costs"] = JsonSerializer.SerializeToNode(run.Costs) };
    }
}
