using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.SignalR;
using Gossip.Host.Tests.Lifecycle.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>An application that outlives the instances, and receives what they send.</summary>
internal sealed class Peer(WebApplication app, HubClient client) : IAsyncDisposable
{
    public GossipNode Node => app.Services.GetRequiredService<GossipNode>();

    public IFusionCache Cache => app.Services.GetRequiredService<IFusionCache>();

    /// <summary>A client of this application's hub.</summary>
    public HubClient Client => client;

    public static async Task<Peer> StartAsync(Site site)
    {
        var builder = WebShop.CreateBuilder();
        builder.Services.AddGossip(site.PeerOptions);
        WebShop.AddBackplanes(builder.Services);
        var app = builder.Build();
        app.MapHub<WebShop.NewsHub>("/hub");
        await app.StartAsync();

        var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/hub", false);
        var peer = new Peer(app, client);
        site.PeerAddress = peer.Node.Address;
        return peer;
    }

    /// <summary>Waits for as many messages as are expected, and compares them in any order.
    /// </summary>
    public async Task ExpectAsync(string topic, IReadOnlyCollection<string> expected)
    {
        var messages = Node.SubscribeAsync<string>(topic, new() { Start = StartAt.Beginning });
        var received = await messages.Take(expected.Count).Select(m => m.Value).ToListAsync();
        Assert.Equal(
            expected.Order(StringComparer.Ordinal), received.Order(StringComparer.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await app.StopAsync();
        await app.DisposeAsync();
    }
}
