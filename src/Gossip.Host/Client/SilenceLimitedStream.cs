using Gossip.Actors.Network.Transport;

namespace Gossip.Host.Client;

/// <summary>
/// Fails a read that gets nothing for too long. A machine that is switched off, or a process that
/// is suspended, does not close its connections.
/// </summary>
internal sealed class SilenceLimitedStream(Stream inner, TimeSpan limit, TimeProvider time)
    : SequentialStream
{
    /// <exception cref="IOException">Nothing arrived in time.</exception>
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var late = new CancellationTokenSource(limit, time);
        using var either =
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, late.Token);
        try
        {
            return await inner.ReadAsync(buffer, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"Nothing has arrived for {limit.TotalSeconds} s.");
        }
    }
}
