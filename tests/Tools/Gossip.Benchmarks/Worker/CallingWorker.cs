using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Worker;

/// <summary>A process that measures the rate and the duration of its own calls.</summary>
internal abstract class CallingWorker : WorkerLoop
{
    public static Task<JsonObject> MeasureAsync(
        NodeProcess process, double seconds, int callers, int size) => process.AskAsync(
        "measure", new() { ["seconds"] = seconds, ["callers"] = callers, ["size"] = size });

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question) =>
        what == "measure" ? await MeasureAsync(question) : await base.AnswerAsync(what, question);

    private async Task<JsonObject> MeasureAsync(JsonObject question)
    {
        var time = TimeProvider.System;
        var (began, seconds) = (time.GetTimestamp(), (double)question["seconds"]!);
        var callers = Enumerable.Range(0, (int)question["callers"]!).Select(_ => CallAsync());
        double[] all = [.. (await Task.WhenAll(callers)).SelectMany(each => each).Order()];
        return new()
        {
            ["requests"] = all.Length,
            ["seconds"] = time.GetElapsedTime(began).TotalSeconds,
            ["p50_ms"] = all[all.Length / 2],
            ["p99_ms"] = all[all.Length * 99 / 100],
        };

        async Task<List<double>> CallAsync()
        {
            var request = new byte[(int)question["size"]!];
            List<double> milliseconds = [];
            do
            {
                var sent = time.GetTimestamp();
                await PublishAsync(request);
                milliseconds.Add(time.GetElapsedTime(sent).TotalMilliseconds);
            }
            while (time.GetElapsedTime(began).TotalSeconds < seconds);
            return milliseconds;
        }
    }
}
