using System.Net.Sockets;
using System.Threading.Channels;

namespace Gossip.Benchmarks.Cluster;

/// <summary>
/// One direction of a slow link. All connections that take it share its rate, and their bytes
/// arrive in packets, after a delay. Nothing is lost.
/// </summary>
internal sealed class ShapedLine(long bytesPerSecond, TimeSpan delay)
{
    /// <summary>The payload of a TCP segment on Ethernet.</summary>
    private const int PacketBytes = 1448;

    /// <summary>How far reading runs ahead, so that a late timer leaves no gap.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(200);

    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly Lock _gate = new();
    private readonly long _created = Time.GetTimestamp();
    private TimeSpan _free;
    private long _bytes;

    /// <summary>Bytes that have arrived at the far end.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    private TimeSpan Now => Time.GetElapsedTime(_created);

    /// <summary>Forwards bytes until the source ends or a socket fails.</summary>
    public async Task ForwardAsync(Socket from, Socket to, CancellationToken stop)
    {
        var packets = Channel.CreateBounded<(ReadOnlyMemory<byte> Bytes, TimeSpan Due)>(4096);
        var reading = ReadAsync(from, packets.Writer, stop);
        await foreach (var (bytes, due) in packets.Reader.ReadAllAsync(stop))
        {
            await WaitUntilAsync(due, stop);
            await to.SendAsync(bytes, stop);
            Interlocked.Add(ref _bytes, bytes.Length);
        }

        await reading;
        to.Shutdown(SocketShutdown.Send);
    }

    private async Task ReadAsync(
        Socket from, ChannelWriter<(ReadOnlyMemory<byte>, TimeSpan)> packets,
        CancellationToken stop)
    {
        try
        {
            while (true)
            {
                // A fast line moves 10 ms at a time, since timers are not much finer.
                var buffer = new byte[Math.Max(PacketBytes, bytesPerSecond / 100)];
                var bytes = await from.ReceiveAsync(buffer.AsMemory(), stop);
                if (bytes == 0)
                {
                    return;
                }

                var sent = Reserve(bytes);
                await packets.WriteAsync((buffer.AsMemory(0, bytes), sent + delay), stop);
                await WaitUntilAsync(sent - Lead, stop);
            }
        }
        finally
        {
            packets.Complete();
        }
    }

    /// <summary>Returns when the last of these bytes will have left.</summary>
    private TimeSpan Reserve(int bytes)
    {
        lock (_gate)
        {
            var now = Now;
            return _free = (_free > now ? _free : now)
                + TimeSpan.FromSeconds((double)bytes / bytesPerSecond);
        }
    }

    private Task WaitUntilAsync(TimeSpan time, CancellationToken stop) =>
        time - Now is var wait && wait > TimeSpan.Zero
            ? Task.Delay(wait, Time, stop)
            : Task.CompletedTask;
}
