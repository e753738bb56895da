using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Gossip.Tests;

/// <summary>
/// A small MQTT 3.1.1 client for trials and benchmarks, which shares no code with the listener. As
/// the standard requires, it continues unfinished exchanges when it connects again.
/// </summary>
internal sealed class PlainMqttClient(string id) : IDisposable
{
    // The first byte of each kind of packet, and the flag of a repeated PUBLISH.
    private const int Connect = 0x10;
    private const int ConnAck = 0x20;
    private const int Publish = 0x30;
    private const int PubAck = 0x40;
    private const int PubRec = 0x50;
    private const int PubRel = 0x62;
    private const int PubComp = 0x70;
    private const int Subscribe = 0x82;
    private const int SubAck = 0x90;
    private const int Unsubscribe = 0xA2;
    private const int UnsubAck = 0xB0;
    private const int Duplicate = 0x08;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<ushort, Request> _unanswered = [];
    private readonly HashSet<ushort> _unreleased = [];
    private TaskCompletionSource _accepted = new();
    private MqttSocket? _socket;
    private MqttSocket? _attempt;
    private ushort _lastId;

    public bool IsPersistent { get; init; }

    /// <summary>The QoS of its publishes and subscriptions: 1 or 2.</summary>
    public int Qos { get; init; } = 1;

    /// <summary>A retained will with QoS 1.</summary>
    public (string Name, string Payload)? Will { get; init; }

    /// <summary>Receives each payload before it is acknowledged.</summary>
    public Action<ReadOnlySpan<byte>>? OnMessage { get; init; }

    /// <summary>Receives each name with its payload, before it is acknowledged.</summary>
    public Action<string, ReadOnlySpan<byte>>? OnNamedMessage { get; init; }

    /// <summary>Whether the server had a session at the last connect.</summary>
    public bool HasResumed { get; private set; }

    /// <summary>Completes when the current connection has ended.</summary>
    public Task Closed { get; private set; } = Task.CompletedTask;

    /// <summary>Returns false if the server is unreachable or refuses the client.</summary>
    public async Task<bool> TryConnectAsync(Uri address)
    {
        var socket = new MqttSocket();
        try
        {
            await socket.ConnectAsync(address);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return false;
        }

        const int CleanSession = 0x02;
        const int RetainedWill = 0x2C;
        var flags = (IsPersistent ? 0 : CleanSession) | (Will is null ? 0 : RetainedWill);
        byte[] will = Will is var (name, payload) ? [.. Text(name), .. Text(payload)] : [];
        _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        socket.Send(Connect, [.. Text("MQTT"), 4, (byte)flags, 0, 0, .. Text(id), .. will]);
        Closed = ReadAsync(socket);
        _attempt = socket;
        await await Task.WhenAny(_accepted.Task, Closed);
        return _accepted.Task.IsCompleted;
    }

    public Task SubscribeAsync(string filter) => RequestAsync(
        Subscribe, [], [.. Text(filter), (byte)Qos]);

    public Task UnsubscribeAsync(string filter) => RequestAsync(Unsubscribe, [], Text(filter));

    /// <summary>Completes with PUBACK or PUBREC, on this connection or a later one.</summary>
    public Task PublishAsync(string name, ReadOnlySpan<byte> payload, bool retain = false) =>
        RequestAsync(Publish | (Qos << 1) | (retain ? 1 : 0), Text(name), payload);

    /// <summary>Publishes with QoS 0, whatever <see cref="Qos"/> says.</summary>
    public void PublishAtMostOnce(string name, ReadOnlySpan<byte> payload) =>
        _socket?.Send(Publish, [.. Text(name), .. payload]);

    /// <summary>Closes the connection without a DISCONNECT, as a failing network does.</summary>
    public void Drop() => _socket?.Dispose();

    /// <summary>Closes the connection, also if it still waits for CONNACK.</summary>
    public void GiveUp() => _attempt?.Close();

    public void Dispose() => Drop();

    private static byte[] Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [(byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes];
    }

    private static ushort Number(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.ReadUInt16BigEndian(bytes);

    private Task RequestAsync(int header, ReadOnlySpan<byte> beforeId, ReadOnlySpan<byte> afterId)
    {
        lock (_gate)
        {
            _lastId = (ushort)((_lastId % ushort.MaxValue) + 1);
            var request = new Request(
                header, [.. beforeId, (byte)(_lastId >> 8), (byte)_lastId, .. afterId], new());
            _unanswered.Add(_lastId, request);
            _socket?.Send(header, request.Body);
            return request.Answered.Task;
        }
    }

    private async Task ReadAsync(MqttSocket socket)
    {
        using (socket)
        {
            await socket.ReadAsync((header, body) => Handle(socket, header, body));
        }
    }

    private void Handle(MqttSocket socket, byte header, ReadOnlySpan<byte> body)
    {
        switch (header)
        {
            case ConnAck when body is [var isPresent, 0]:
                Resume(socket, isPresent == 1);
                break;
            case ConnAck:
                socket.Dispose();
                break;
            case >= Publish and < PubAck:
                Receive(socket, qos: (header >> 1) & 3, body);
                break;
            case PubRel:
                _unreleased.Remove(Number(body));
                socket.Send(PubComp, body);
                break;
            case PubAck or PubRec or PubComp or UnsubAck:
            case SubAck when body[2] == Qos:
                Finish(socket, header, body).Answered.SetResult();
                break;
            default:
                throw new InvalidDataException(
                    $"{id} got the unexpected packet {header:X2} {Convert.ToHexString(body)}.");
        }
    }

    private void Resume(MqttSocket socket, bool isPresent)
    {
        HasResumed = isPresent;
        if (!isPresent)
        {
            _unreleased.Clear();
        }

        lock (_gate)
        {
            _socket = socket;
            foreach (var (header, body, _) in _unanswered.Values)
            {
                socket.Send((header & 0xF0) == Publish ? header | Duplicate : header, body);
            }
        }

        _accepted.SetResult();
    }

    private void Receive(MqttSocket socket, int qos, ReadOnlySpan<byte> body)
    {
        var name = body.Slice(2, Number(body));
        var afterName = body[(2 + name.Length)..];
        if (qos < 2 || _unreleased.Add(Number(afterName)))
        {
            var payload = qos == 0 ? afterName : afterName[2..];
            OnMessage?.Invoke(payload);
            OnNamedMessage?.Invoke(Encoding.UTF8.GetString(name), payload);
        }

        if (qos > 0)
        {
            socket.Send(qos == 1 ? PubAck : PubRec, afterName[..2]);
        }
    }

    private Request Finish(MqttSocket socket, byte header, ReadOnlySpan<byte> answer)
    {
        lock (_gate)
        {
            if (!_unanswered.Remove(Number(answer), out var request))
            {
                throw new InvalidDataException($"{id} got an answer {header:X2} to no request.");
            }

            if (header == PubRec)
            {
                _unanswered.Add(Number(answer), new(PubRel, answer.ToArray(), new()));
                socket.Send(PubRel, answer);
            }

            return request;
        }
    }

    /// <summary>
    /// The caller continues on the reading thread, so that its next publish joins the same write.
    /// </summary>
    private sealed record Request(int Header, byte[] Body, TaskCompletionSource Answered);
}
