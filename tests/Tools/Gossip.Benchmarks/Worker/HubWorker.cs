using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>A node of a hub, with a consumer group that handles the messages of all sites.
/// </summary>
internal sealed class HubWorker : WorkerLoop
{
    public const string Verb = "hub-worker";

    /// <summary>Has a line for each handled message, so that the record survives a kill.</summary>
    public const string HandledFile = "handled.txt";

    private readonly Lock _gate = new();
    private GossipNode _node = null!;
    private Did[] _hubs = [];
    private bool _hasGroup;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var directory = question["directory"]!.GetValue<string>();
        var options = GossipOptions.Hub with
        {
            DataDirectory = directory,
            Listen = question["listen"]!.GetValue<string>(),
            Bootstrap = others,
            Members = _hubs.Length > 1 ? _hubs : [],
            JoinOffersFrom = _hubs.Length > 1 ? _hubs : [],
            Fleet = new() { SecondHub = _hubs.ElementAtOrDefault(1) },
        };
        _node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System);
        if (!_hasGroup)
        {
            return _node.Address!;
        }

        await _node.Groups.JoinAsync<string>(FleetTopics.AllSites, "ledger", (message, _) =>
        {
            lock (_gate)
            {
                File.AppendAllText(
                    Path.Combine(directory, HandledFile),
                    $"{FleetTopics.SiteOf(message.Topic)} {message.Value}\n");
            }

            return Task.CompletedTask;
        });
        return _node.Address!;
    }

    protected override Task PublishAsync(byte[] payload) =>
        _node.PublishAsync(FleetTopics.Common, payload);

    protected override async Task<JsonObject> AnswerAsync(string what, JsonObject question)
    {
        switch (what)
        {
            case "configure":
                _hubs = [.. question["hubs"].Deserialize<string[]>()!.Select(Did.Parse)];
                _hasGroup = (bool)question["group"]!;
                return [];
            case "add":
                await _node.Fleet.AddAsync(question["sites"].Deserialize<FleetSite[]>()!);
                return [];
            case "broadcast":
                await PublishAsync([1]);
                return [];
            case "sites":
                var sites = await _node.Fleet.ListAsync();
                return new() { ["in_sync"] = sites.Count(site => site.Lag == 0) };
            case "heap":
                return new() { ["bytes"] = GC.GetTotalMemory(forceFullCollection: true) };
            default:
                return await base.AnswerAsync(what, question);
        }
    }
}
