using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>How a job uses its host.</summary>
public enum JobKind
{
    StartsAndStops,
    NeverStops,
    NeverStarts,
}

/// <summary>An application that is set up as the guide says, and owns its node.</summary>
internal sealed class ShopHost(Action<ISignalRServerBuilder> addBackplane) : IAsyncDisposable
{
    private readonly WebApplication _app = new Application(
        services => addBackplane(WebInstance.AddHubs(services)), WebInstance.MapHubs).App;

    public IServiceProvider Services => _app.Services;

    public IHubContext<WebInstance.ChatHub> Chat =>
        Services.GetRequiredService<IHubContext<WebInstance.ChatHub>>();

    public string Url => $"{_app.Urls.Single()}/chat";

    /// <summary>Describes a node on loopback, with timeouts that a busy machine does not reach.
    /// </summary>
    public static GossipOptions NodeBeside(params IEnumerable<ShopHost> others) => new()
    {
        Network = RigDefaults.Network,
        Listen = "127.0.0.1:0",
        Bootstrap = [.. others.Select(o => o.Services.GetRequiredService<GossipNode>().Address!)],
        Retention = new() { Topics = [new(BackplaneRig.Topic) { Keep = TimeSpan.FromHours(1) }] },
        Times = WithPatientLinks(
            new() { CatchUpTimeout = HubClient.Deadline, StopTimeout = HubClient.Deadline }),
    };

    /// <summary>Keeps a connection open through the stalls of a busy machine.</summary>
    public static GossipTimeoutOptions WithPatientLinks(GossipTimeoutOptions times) => times with
    {
        HandshakeTimeout = HubClient.Deadline,
        IdleTimeout = HubClient.Deadline,
        PullTimeout = HubClient.Deadline,
        WriteTimeout = HubClient.Deadline,
    };

    public static GossipBuilder AddGossip(ISignalRServerBuilder signalR, GossipOptions node)
    {
        var gossip = signalR.Services.AddGossip(node);
        signalR.AddGossipBackplane(options =>
        {
            options.ApplicationName = "shop";
            options.InstanceTimeout = BackplaneRig.InstanceTimeout;
        });
        return gossip;
    }

    public Task StartAsync() => _app.StartAsync();

    public Task StopAsync() => _app.StopAsync();

    public async Task RunJobAsync(JobKind kind, Func<IHubClients, Task> send)
    {
        await using var app = _app;
        if (kind != JobKind.NeverStarts)
        {
            await StartAsync();
        }

        await send(Chat.Clients);
        if (kind == JobKind.StartsAndStops)
        {
            await StopAsync();
        }
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
