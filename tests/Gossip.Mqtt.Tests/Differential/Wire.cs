using System.Net.Sockets;
using System.Threading.Channels;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>
/// One connection. Its packets wait until the script asks for them, so the script decides which of
/// them the client has seen when it leaves.
/// </summary>
internal sealed class Wire : IDisposable
{
    private readonly TcpClient _socket;
    private readonly RawClient _client;
    private readonly Channel<MqttPacket> _unread = Channel.CreateUnbounded<MqttPacket>();

    private Wire(TcpClient socket, bool isVersion5)
    {
        _socket = socket;
        _client = new(socket, isVersion5);
        Closed = ReadAllAsync();
    }

    /// <summary>Completes when the connection has ended, with its last packet.</summary>
    public Task<MqttPacket?> Closed { get; }

    public static async Task<Wire> OpenAsync(Uri address, bool isVersion5)
    {
        var socket = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        await socket.ConnectAsync(address.Host, address.Port);
        return new(socket, isVersion5);
    }

    public Task SendAsync(params MqttPacket[] packets) => _client.SendAsync(packets);

    /// <summary>Returns null when the broker has closed the connection.</summary>
    public async Task<MqttPacket?> ReadAsync() =>
        await _unread.Reader.WaitToReadAsync().AsTask().WaitAsync(Brokers.Patience)
            ? await _unread.Reader.ReadAsync()
            : null;

    /// <summary>Closes the client's side, and waits for the broker to close its own.</summary>
    public Task FinishAsync()
    {
        try
        {
            _socket.Client.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The broker was first, after a DISCONNECT.
        }

        return Closed.WaitAsync(Brokers.Patience);
    }

    public void Reset() => _socket.Client.Close(timeout: 0);

    public void Dispose() => _client.Dispose();

    private async Task<MqttPacket?> ReadAllAsync()
    {
        MqttPacket? last = null;
        try
        {
            while (await _client.ReadAsync(Timeout.InfiniteTimeSpan) is { } packet)
            {
                _unread.Writer.TryWrite(last = packet);
            }
        }
        catch (ObjectDisposedException)
        {
            // The client has closed the connection.
        }
        finally
        {
            _unread.Writer.Complete();
        }

        return last;
    }
}
