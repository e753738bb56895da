using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Packages;

/// <summary>
/// Work of a package that can run on another core while the node starts. It only saves time, so the
/// package must also work without it. Register it as an instance.
/// </summary>
/// <param name="Begin">Begins the work, and returns at once.</param>
internal sealed record StartPreparation(Action<IServiceProvider> Begin)
{
    /// <summary>
    /// Begins the preparations that no hosted service of the application separates from the node.
    /// Such a service starts after the node, and may provide what a later package needs.
    /// </summary>
    public static void BeginAll(IServiceCollection registrations, IServiceProvider services)
    {
        var isAfterNode = false;
        foreach (var registration in registrations.Where(each => !each.IsKeyedService))
        {
            if (registration.ImplementationInstance is StartPreparation preparation)
            {
                preparation.Begin(services);
            }
            else if (registration.ServiceType == typeof(IHostedService))
            {
                var isOwn = IsOfLibrary(registration);
                if (isAfterNode && !isOwn && !IsOfHealthChecks(registration))
                {
                    return;
                }

                isAfterNode |= isOwn;
            }
        }
    }

    private static bool IsOfLibrary(ServiceDescriptor registration) =>
        registration.ImplementationFactory?.Method.Module == typeof(StartPreparation).Module;

    /// <summary>Adding the node also adds this service.</summary>
    private static bool IsOfHealthChecks(ServiceDescriptor registration) =>
        registration.ImplementationType?.Module == typeof(HealthCheckService).Module;
}
