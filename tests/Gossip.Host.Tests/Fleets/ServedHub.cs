using Gossip.Actors;
using Gossip.Host.Server;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Fleets;

/// <summary>A node of a hub with its HTTP API.</summary>
internal sealed record ServedHub(GossipNode Node, ApiServer Api) : IAsyncDisposable
{
    public static async Task<ServedHub> StartAsync(
        Cluster cluster, GossipFleetOptions? fleet = null)
    {
        var node = await cluster.StartHubAsync(fleet);
        return new(node, await ApiServer.StartAsync(
            node, new(new(), "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System,
            default));
    }

    public Task<(int Code, string Output, string Error)> RunAsync(string command) =>
        InProcess.RunAsync([.. command.Split(' '), "--api", Api.Address]);

    public async ValueTask DisposeAsync()
    {
        await Api.BeginStopAsync();
        await Api.DisposeAsync();
    }
}
