using Microsoft.Extensions.Hosting;

namespace Gossip.NodeSimulation.Requests;

/// <summary>A hosted service that the responder needs. It takes time to open and close.</summary>
internal sealed class ResponderResource(Instance instance, TimeSpan delay, Func<Task> ask)
    : IHostedService
{
    public bool IsOpen { get; private set; }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await WorkAsync();
        IsOpen = true;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        IsOpen = false;
        return WorkAsync();
    }

    private Task WorkAsync() => delay == TimeSpan.Zero
        ? Task.CompletedTask
        : Task.WhenAll(Task.Delay(delay, instance.Process.Clock), ask());
}
