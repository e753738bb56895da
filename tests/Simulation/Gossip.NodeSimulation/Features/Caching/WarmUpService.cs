using Microsoft.Extensions.Hosting;

namespace Gossip.NodeSimulation.Caching;

/// <summary>Loads the entries of a cache while the host starts.</summary>
internal sealed class WarmUpService(Func<Task> load) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => load();

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
