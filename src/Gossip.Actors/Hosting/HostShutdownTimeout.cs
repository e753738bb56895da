using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Actors.Hosting;

/// <summary>Tells a node how long its .NET host waits for services to stop.</summary>
internal static class HostShutdownTimeout
{
    private const string Property = "ShutdownTimeout";

    /// <summary>Found by name, because the library depends only on the host's interfaces.</summary>
    private static readonly Type? HostOptions =
        Type.GetType("Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting");

    public static void AddTo(GossipNode node, IServiceProvider services)
    {
        if (Read(services) is { } timeout && timeout != Timeout.InfiniteTimeSpan)
        {
            node.HandlerTimeLimits.AddHost($"HostOptions.{Property}", timeout);
        }
    }

    private static TimeSpan? Read(IServiceProvider services)
    {
        if (HostOptions is null || services.GetService<IHostApplicationLifetime>() is null)
        {
            return null;
        }

        var options = services.GetService(typeof(IOptions<>).MakeGenericType(HostOptions));
        return options is IOptions<object> { Value: var value }
            ? HostOptions.GetProperty(Property)?.GetValue(value) as TimeSpan?
            : null;
    }
}
