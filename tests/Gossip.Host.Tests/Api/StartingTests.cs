using Gossip.Actors;
using Gossip.Host.Server;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>What does the API say of a node that takes its time to start?</summary>
public sealed class StartingTests
{
    [Fact]
    public async Task A_node_that_starts_is_alive_and_not_ready()
    {
        var options = new GossipOptions { Network = "test", Listen = null, Cluster = false };
        await using var server = await new ApiServer(
            new(options, "127.0.0.1:0"), NullLoggerFactory.Instance, TimeProvider.System)
            .ListenAsync(default);
        using var client = new HttpClient { BaseAddress = new(server.Address) };
        Assert.Equal((200, ""), await AskAsync("/healthz"));
        Assert.Equal((503, ""), await AskAsync("/readyz"));
        Assert.Equal((503, "not-started"), await AskAsync("/topics"));

        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        server.Serve(node, options, TimeProvider.System);
        Assert.Equal((200, ""), await AskAsync("/healthz"));
        Assert.Equal((200, ""), await AskAsync("/readyz"));
        Assert.Equal((200, ""), await AskAsync("/topics"));

        async Task<(int Status, string Code)> AskAsync(string path)
        {
            using var response = await client.GetAsync(path);
            return await ApiAnswer.ReadAsync(response);
        }
    }
}
