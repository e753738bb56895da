using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Maps the life cycle of a .NET host onto a part of the node or of a package. Each part has its
/// own bridge, and so keeps its position among the application's services.
/// </summary>
internal class HostBridge(IHostedPart part) : IHostedLifecycleService
{
    /// <summary>Registers a part and its service, once however often it is called.</summary>
    public static void Add<T>(IServiceCollection services)
        where T : class, IHostedPart
    {
        services.TryAddSingleton<T>();
        services.AddHostedService(found => new Of<T>(found.GetRequiredService<T>()));
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        part.NoteHostStart();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) =>
        HostInspection.IsActive ? Task.CompletedTask : part.OpenAsync(cancellationToken);

    public Task StoppingAsync(CancellationToken cancellationToken) =>
        part.FinishAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => part.CloseAsync();

    /// <summary>The container recognizes a repeated registration by its type.</summary>
    private sealed class Of<T>(T part) : HostBridge(part)
        where T : IHostedPart;
}
