using Microsoft.Extensions.Hosting;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>A hosted service that uses the node in its start, and then fails.</summary>
internal sealed class FailingService : IHostedService
{
    public const string Reason = "The test has made this service fail.";

    public Func<Task> UseNode { get; set; } = () => Task.CompletedTask;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await UseNode();
        throw new InvalidOperationException(Reason);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
