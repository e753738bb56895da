using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net.WebSockets;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// SignalR clients that only count and time broadcasts. They are plain WebSockets with the JSON
/// protocol, because SignalR's own client would use more CPU time than the servers.
/// </summary>
internal sealed class SignalRAudience : IDisposable
{
    private const byte Separator = 0x1E;

    /// <summary>The Base64 characters that contain a <see cref="Sample"/>.</summary>
    private const int SampleChars = 28;

    private static readonly byte[] Handshake =
        [.. """{"protocol":"json","version":1}"""u8, Separator];

    private readonly List<ClientWebSocket> _sockets = [];
    private readonly List<Task> _readers = [];
    private readonly ConcurrentQueue<double> _latencies = new();
    private long _welcomed;
    private long _received;
    private long _lastAt;
    private volatile bool _isTiming;

    public int Count => _sockets.Count;

    public long Received => Interlocked.Read(ref _received);

    /// <summary>The timestamp of the latest delivery.</summary>
    public long LastAt => Interlocked.Read(ref _lastAt);

    public async Task ConnectAsync(string[] urls, int count, int payloadBytes)
    {
        for (var i = 0; i < count; i++)
        {
            var socket = new ClientWebSocket();
            _sockets.Add(socket);
            await socket.ConnectAsync(
                new UriBuilder(urls[i % urls.Length]) { Scheme = "ws" }.Uri, default);
            await socket.SendAsync(Handshake, WebSocketMessageType.Text, true, default);
            _readers.Add(ReadAsync(socket, new byte[(16 << 10) + (2 * payloadBytes)]));
        }

        await WaitAsync(() => Interlocked.Read(ref _welcomed) == count);
    }

    public Task WaitForAsync(long deliveries) => WaitAsync(() => Received >= deliveries);

    /// <summary>Returns the sorted latencies, in milliseconds, of the deliveries of some work.
    /// </summary>
    public async Task<double[]> TimeAsync(Func<Task> work)
    {
        _latencies.Clear();
        _isTiming = true;
        await work();
        _isTiming = false;
        return [.. _latencies.Order()];
    }

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    private Task WaitAsync(Func<bool> isDone) => NodeCluster.UntilAsync(
        () => _readers.Exists(reader => reader.IsCompleted)
            ? throw new BenchmarkException("A SignalR client was disconnected.")
            : Task.FromResult(isDone()),
        TimeSpan.FromMinutes(2),
        "The SignalR clients did not get all messages.");

    private async Task ReadAsync(ClientWebSocket socket, byte[] buffer)
    {
        var filled = 0;
        while (socket.State == WebSocketState.Open)
        {
            filled += (await socket.ReceiveAsync(buffer.AsMemory(filled), default)).Count;
            var rest = buffer.AsSpan(0, filled);
            for (int end; (end = rest.IndexOf(Separator)) >= 0; rest = rest[(end + 1)..])
            {
                Note(rest[..end]);
            }

            rest.CopyTo(buffer);
            filled = rest.Length;
        }
    }

    private void Note(ReadOnlySpan<byte> message)
    {
        var before = "\"Sample\",\"arguments\":[\""u8;
        if (message.IndexOf(before) is not (>= 0 and var at))
        {
            Interlocked.Add(ref _welcomed, message.Count("\"Welcome\""u8));
            return;
        }

        var now = TimeProvider.System.GetTimestamp();
        if (_isTiming)
        {
            Span<byte> bytes = stackalloc byte[SampleChars];
            Base64.DecodeFromUtf8(
                message.Slice(at + before.Length, SampleChars), bytes, out _, out _);
            var madeAt = Sample.Read(bytes).MadeAt;
            _latencies.Enqueue(TimeProvider.System.GetElapsedTime(madeAt, now).TotalMilliseconds);
        }

        Interlocked.Exchange(ref _lastAt, now);
        Interlocked.Increment(ref _received);
    }
}
