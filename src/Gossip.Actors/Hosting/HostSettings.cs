using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Actors.Hosting;

/// <summary>Reads the settings of a node's .NET host.</summary>
internal static class HostSettings
{
    /// <summary>Found by name, because the library depends only on the host's interfaces.</summary>
    private static readonly Type? HostOptions =
        Type.GetType("Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting");

    /// <summary>Returns how long a host waits for its services to stop; null without one.</summary>
    public static TimeSpan? FindShutdownTimeout(IServiceProvider services) =>
        Read(services, "ShutdownTimeout") is not TimeSpan timeout ? null
        : timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue
        : timeout;

    public static bool StopsAfterFailedService(IServiceProvider services) =>
        Read(services, "BackgroundServiceExceptionBehavior")?.ToString() == "StopHost";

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
