using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore;

/// <summary>Takes the place of <see cref="RelayService"/> in a process without a node.</summary>
internal sealed class AbsentRelay(DbOutbox outbox) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        outbox.Logger.RelayAbsent(outbox.Name);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
