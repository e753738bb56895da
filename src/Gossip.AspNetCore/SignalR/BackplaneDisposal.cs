namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// Flushes the backplane of a host that is disposed of without being stopped. It is resolved after
/// the node, so the container disposes of it first, and the node's stop timeout does not limit it.
/// </summary>
internal sealed class BackplaneDisposal : IAsyncDisposable, IDisposable
{
    public Departure? Departure { get; set; }

    public ValueTask DisposeAsync() => new(
        Departure?.LeaveAsync(isLastChance: true, CancellationToken.None) ?? Task.CompletedTask);

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
