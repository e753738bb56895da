using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>A process with the sites of a hub that runs in another one.</summary>
internal sealed class SitesWorker : WorkerLoop
{
    public const string Verb = "sites-worker";

    private readonly RunningSites _sites = new([FleetTopics.OwnSite]);

    protected override Task<string> StartAsync(string[] others, JsonObject question) =>
        throw new NotSupportedException();

    protected override Task PublishAsync(byte[] payload) => throw new NotSupportedException();

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        switch (what)
        {
            case "create":
                var sites = _sites.Create((int)question["count"]!);
                return new() { ["sites"] = JsonSerializer.SerializeToNode(sites) };
            case "connect":
                await _sites.StartAsync(
                    [(string)question["address"]!], [Did.Parse((string)question["key"]!)]);
                return [];
            case "sell":
                await _sites.PublishAtEachAsync(1, waitsForHub: false);
                return [];
            case "receive":
                await Task.WhenAll(_sites.Nodes.Select(site => site
                    .SubscribeAsync<string>(FleetTopics.Common)
                    .FirstAsync(message => message.Value == (string)question["text"]!).AsTask()));
                return [];
            default:
                return await base.AnswerAsync(what, question);
        }
    }
}
