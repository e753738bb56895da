using System.Runtime.CompilerServices;

namespace Gossip.Actors.Network.Transport;

/// <summary>
/// Reports the bytes that are read from a stream. It lies below TLS, which hands over only whole
/// records: one record takes four seconds at 32 kbit/s, and longer if the link is shared.
/// </summary>
internal sealed class CountingStream(Stream inner) : SequentialStream
{
    /// <summary>Called on the reader's thread with the number of bytes of each read.</summary>
    public Action<int>? BytesRead { get; set; }

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var bytes = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        if (bytes > 0)
        {
            BytesRead?.Invoke(bytes);
        }

        return bytes;
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();

    public override void Write(byte[] buffer, int offset, int count) =>
        inner.Write(buffer, offset, count);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }
}
