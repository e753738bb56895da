using System.Buffers;
using System.IO.Pipelines;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using static Gossip.Mqtt.Delivery.ConnectionControl;

namespace Gossip.Mqtt.Connections;

/// <summary>The packets of one client. It finds pings that are stuck behind a waiting packet.
/// </summary>
internal sealed class PacketInput(
    ListenerContext context, ConnectionControl control, PipeReader input, PacketReader reader,
    Func<Task> recoverIfPaused)
{
    /// <summary>Bounds what a client can make the listener buffer while a packet waits.</summary>
    private const int LookAheadBytesMax = 512 * 1024;

    /// <summary>After a shorter wait, answers keep the order of their requests.</summary>
    private static readonly TimeSpan LookAheadDelay = TimeSpan.FromMilliseconds(250);

    private ReadOnlySequence<byte> _buffer;
    private bool _holdsBuffer;
    private bool _hasEnded;

    /// <summary>The bytes at the start of the buffer whose pings have been answered.</summary>
    private long _searched;

    /// <summary>All connections share the totals, which therefore grow once for each read.
    /// </summary>
    private (int Packets, long Bytes) _uncounted;

    /// <summary>Whether any input has been read from the connection.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Waits for more bytes. Returns false if the client has sent its last.</summary>
    public async ValueTask<bool> TryFillAsync()
    {
        if (_hasEnded)
        {
            return false;
        }

        var reading = ReadAsync();
        control.Reader = reading.IsCompleted ? ReaderState.Busy : ReaderState.Idle;
        await reading.ConfigureAwait(false);
        control.Reader = ReaderState.Busy;
        HasBegun = true;

        // A client cannot ping while it sends a large message over a slow link.
        if (!_hasEnded && !_buffer.IsEmpty)
        {
            control.NoteActivity();
        }

        await recoverIfPaused().ConfigureAwait(false);
        return true;
    }

    /// <summary>Returns the next whole packet, or null.</summary>
    /// <exception cref="MqttRefusalException">The packet is malformed or too large.</exception>
    public ClientPacket? TryRead()
    {
        while (reader.TryRead(ref _buffer) is { } packet)
        {
            var wasSearched = _searched > 0;
            NoteRead(packets: 1, packet.Bytes);
            if (!wasSearched || packet.Content is not MqttPingReqPacket)
            {
                return packet;
            }
        }

        return null;
    }

    /// <inheritdoc cref="PacketReader.ReadPubAcks"/>
    public int ReadPubAcks(Span<ushort> ids)
    {
        var count = reader.ReadPubAcks(ref _buffer, ids);
        NoteRead(count, count * PacketReader.PlainPubAckBytes);
        return count;
    }

    /// <summary>Returns the next whole packet if it has a type, or else leaves it.</summary>
    public T? TryRead<T>()
        where T : MqttPacket
    {
        var rest = _buffer;
        return reader.TryPeek(ref rest) is { Content: T } ? (T)TryRead()!.Value.Content : null;
    }

    /// <summary>Waits for the work of a packet, and reports each ping that arrives meanwhile.
    /// </summary>
    public async Task WaitAsync(Task work, Action answerPing)
    {
        await work.WaitAsync(LookAheadDelay, context.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            while (!work.IsCompleted && TryAnswerPings(answerPing) && !_hasEnded)
            {
                await ReadDuringAsync(work).ConfigureAwait(false);
            }

            // A client that has closed is silent indeed.
            control.Reader = work.IsCompleted || _hasEnded ? ReaderState.Busy : ReaderState.Full;
        }
        catch (Exception e)
        {
            // This also cancels the work, which must end before the session is closed.
            control.Fail(e);
        }

        await work.ConfigureAwait(false);
        if (control.Reader == ReaderState.Full)
        {
            control.NoteActivity();
            control.Reader = ReaderState.Busy;
        }

        await recoverIfPaused().ConfigureAwait(false);
    }

    /// <summary>Gives the buffer back to the connection.</summary>
    public void Release()
    {
        if (_holdsBuffer)
        {
            _holdsBuffer = false;
            input.AdvanceTo(_buffer.Start, _buffer.End);
            _buffer = default;
            context.Reports.Input.Add(_uncounted.Packets, _uncounted.Bytes);
            _uncounted = default;
        }
    }

    private void NoteRead(int packets, int bytes)
    {
        _uncounted = (_uncounted.Packets + packets, _uncounted.Bytes + bytes);
        _searched = Math.Max(0, _searched - bytes);
    }

    private async ValueTask ReadAsync()
    {
        Release();
        var read = await input.ReadAsync(control.Closing).ConfigureAwait(false);
        (_buffer, _holdsBuffer, _hasEnded) = (read.Buffer, true, read.IsCompleted);
    }

    private async Task ReadDuringAsync(Task work)
    {
        var reading = ReadAsync().AsTask();
        if (await Task.WhenAny(work, reading).ConfigureAwait(false) != reading)
        {
            input.CancelPendingRead();
        }

        await reading.ConfigureAwait(false);
    }

    /// <summary>Returns false if reading further ahead is of no use.</summary>
    private bool TryAnswerPings(Action answerPing)
    {
        var rest = _buffer.Slice(_searched);
        while (reader.TryPeek(ref rest) is { } packet)
        {
            _searched += packet.Bytes;
            control.NoteActivity();
            if (packet.Content is MqttPingReqPacket)
            {
                answerPing();
            }
        }

        return _buffer.Length < LookAheadBytesMax;
    }
}
