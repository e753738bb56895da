using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Actors.Hosting;

/// <summary>Reads the settings of a node's .NET host.</summary>
internal static class HostSettings
{
    private const string ShutdownTimeout = "ShutdownTimeout";

    /// <summary>Found by name, because the library depends only on the host's interfaces.</summary>
    private static readonly Type? HostOptions =
        Type.GetType("Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting");

    /// <summary>Tells a node how long its host waits for services to stop.</summary>
    public static void AddShutdownTimeoutTo(GossipNode node, IServiceProvider services)
    {
        if (Read(services, ShutdownTimeout) is TimeSpan timeout
            && timeout != Timeout.InfiniteTimeSpan)
        {
            node.HandlerTimeLimits.AddHost($"HostOptions.{ShutdownTimeout}", timeout);
        }
    }

    public static bool StartsServicesConcurrently(IServiceProvider services) =>
        Read(services, "ServicesStartConcurrently") is true;

    private static object? Read(IServiceProvider services, string property)
    {
        if (HostOptions is null || services.GetService<IHostApplicationLifetime>() is null)
        {
            return null;
        }

        var options = services.GetService(typeof(IOptions<>).MakeGenericType(HostOptions));
        return options is IOptions<object> { Value: var value }
            ? HostOptions.GetProperty(property)?.GetValue(value)
            : null;
    }
}
