using Gossip.FusionCache;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>The registrations that the hosted instances share with their peer.</summary>
internal static class WebShop
{
    public static WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Site.Never);
        return builder;
    }

    public static void AddBackplanes(IServiceCollection services)
    {
        services.AddFusionCache().WithGossipBackplane().WithDefaultEntryOptions(
            new FusionCacheEntryOptions(Site.Never));
        services.AddSignalR(ConfigureHubs)
            .AddGossipBackplane(backplane => backplane.ApplicationName = Site.Application);
    }

    private static void ConfigureHubs(HubOptions hubs)
    {
        hubs.HandshakeTimeout = Site.Never;
        hubs.ClientTimeoutInterval = Site.Never;
    }

    internal sealed class NewsHub : Hub
    {
        public string GetId() => Context.ConnectionId;
    }
}
