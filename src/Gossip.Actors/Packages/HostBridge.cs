using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Packages;

/// <summary>
/// Maps the life cycle of a .NET host onto the node and the packages. Parts open in the order of
/// their registration, and finish side by side, so that none uses up the time of another.
/// </summary>
internal sealed class HostBridge(IEnumerable<IHostedPart> parts) : IHostedLifecycleService
{
    /// <summary>Registers a part and its service, once however often it is called.</summary>
    public static void AddHostedPart<T>(IServiceCollection services)
        where T : class, IHostedPart
    {
        services.TryAddSingleton<T>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IHostedPart, T>(found => found.GetRequiredService<T>()));
        services.AddHostedService<HostBridge>();
    }

    public static void AddHostedPart(
        IServiceCollection services, Func<IServiceProvider, IHostedPart> find) =>
        services.AddSingleton(find).AddHostedService<HostBridge>();

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        parts.ToList().ForEach(part => part.NoteHostStart());
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        foreach (var part in parts)
        {
            await part.OpenAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public Task StoppingAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(parts.Select(part => part.FinishAsync(cancellationToken)));

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(parts.Select(part => part.CloseAsync()));
}
