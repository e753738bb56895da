using Gossip.Actors;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.FusionCache.Tests;

/// <summary>Settings for applications that connect over TCP, and outlast a stall.</summary>
internal static class LoopbackHosts
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    public static HostApplicationBuilder CreateBuilder()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = CacheRig.Keep);
        return builder;
    }

    public static GossipOptions OptionsOf(string? listen, params string[] bootstrap) => new()
    {
        Network = RigDefaults.Network,
        DataDirectory = null,
        Listen = listen,
        Bootstrap = [.. bootstrap],
        Cluster = false,
        Discovery = new() { Multicast = MulticastMode.Off },
        Retention = new() { MemoryKeep = CacheRig.Keep },
        Times = RigDefaults.Times with
        {
            CatchUpTimeout = Patience,
            AcksTimeout = Patience,
            WriteTimeout = Patience,
            PullTimeout = Patience,
            StopTimeout = Patience,
        },
    };
}
