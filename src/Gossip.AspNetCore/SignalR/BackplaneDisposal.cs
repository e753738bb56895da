using Gossip.Actors.Api.Packages;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// Flushes the backplane of a host that is disposed of without being stopped. It is resolved after
/// the node, so the container disposes of it first, and the node's stop timeout does not limit it.
/// </summary>
internal sealed class BackplaneDisposal : IAsyncDisposable, IDisposable
{
    public Backplane? Backplane { get; set; }

    public ValueTask DisposeAsync()
    {
        if (Backplane is not { } backplane)
        {
            return ValueTask.CompletedTask;
        }

        NodeShutdown.AnnounceFlush(backplane.Context.Node);
        return new(backplane.Departure.LeaveAsync(isLastChance: true, CancellationToken.None));
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
