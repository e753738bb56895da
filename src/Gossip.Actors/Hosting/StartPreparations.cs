using System.Reflection;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>Decides whether the packages can prepare themselves while the node starts.</summary>
internal static class StartPreparations
{
    /// <summary>
    /// Begins all preparations, unless the application has a hosted service that has not started
    /// yet. That service may provide what they need, such as a connection string.
    /// </summary>
    /// <param name="registrations">The application's services, in their order.</param>
    /// <param name="services">The same services, after they were built.</param>
    /// <param name="starter">A type from the module whose hosted service is starting.</param>
    public static Task BeginAll(
        IServiceCollection registrations, IServiceProvider services, Type starter)
    {
        if (HostInspection.IsActive)
        {
            return Task.CompletedTask;
        }

        var plain = registrations.Where(each => !each.IsKeyedService).ToList();
        var preparations =
            plain.Select(each => each.ImplementationInstance).OfType<StartPreparation>().ToList();
        var library = typeof(StartPreparation).Module;
        Module[] own =
            [library, starter.Module, .. preparations.Select(each => each.Begin.Method.Module)];
        var isConcurrent = HostSettings.StartsServicesConcurrently(services);
        var unstarted = plain.Where(each => each.ServiceType == typeof(IHostedService))
            .Select(FindOrigin)
            .SkipWhile(type => !isConcurrent && type.Module != starter.Module);
        return unstarted.All(type => own.Contains(type.Module) || ProvidesNothing(type))
            ? Task.WhenAll(preparations.Select(preparation => preparation.Begin(services)))
            : Task.CompletedTask;
    }

    /// <summary>Returns the class of a service, or else the class that has its factory.</summary>
    private static Type FindOrigin(ServiceDescriptor service) => service.ImplementationType
        ?? service.ImplementationInstance?.GetType()
        ?? service.ImplementationFactory?.Method.DeclaringType
        ?? typeof(object);

    /// <summary>The host does not wait for the work of a background service.</summary>
    private static bool ProvidesNothing(Type service) =>
        service.GetMethod(nameof(IHostedService.StartAsync), [typeof(CancellationToken)])
            ?.DeclaringType == typeof(BackgroundService)
        || service.Namespace?.StartsWith("Microsoft.AspNetCore.", StringComparison.Ordinal) == true
        || service.Namespace == typeof(HealthCheckService).Namespace;
}
