using System.Buffers;
using System.IO.Pipelines;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>
/// Writes to one client. All that is ready goes into one write, and only this task waits if the
/// client does not read.
/// </summary>
internal sealed class PacketSender(
    ListenerContext context, CatchUpScheduler catchUp, MessageStore store, ActiveSession session,
    FigureSchedule schedule, BridgeReturn? bridge, PipeWriter output)
{
    private const int WriteBytesMax = 64 * 1024;

    /// <summary>Has room for an answer to each of a client's 65,535 packet ids.</summary>
    private const int ReplyBytesMax = 1 << 20;

    private readonly PacketFormat _format = session.Terms.Format;
    private readonly DirectQueue _direct = session.Direct;
    private readonly ArrayBufferWriter<byte> _replies = new();
    private volatile bool _isFinishing;
    private Task _alarm = Task.CompletedTask;
    private int _replyCount;

    public FigureSchedule Figures => schedule;

    /// <summary>Null unless the client is a bridge.</summary>
    public BridgeReturn? Bridge => bridge;

    /// <summary>The retained messages to read now, or null. It needs the session's lock.</summary>
    public RetainedScan? PendingScan =>
        session.Replay is { HoldsRetained: true } ? null : session.State.PendingScan;

    /// <summary>Queues a packet, which is sent when the session is next woken.</summary>
    /// <exception cref="MqttRefusalException">The client has too many unread replies.</exception>
    public void Reply(MqttPacket packet)
    {
        lock (session.Gate)
        {
            MqttRefusalException.ThrowIf(
                _replies.WrittenCount > ReplyBytesMax,
                Reason.QuotaExceeded, "It keeps sending, but does not read the answers.");
            Codec.Write(_replies, packet, _format.IsVersion5);
            _replyCount++;
        }
    }

    /// <summary>Makes <see cref="RunAsync"/> end after the replies so far.</summary>
    public void Finish()
    {
        _isFinishing = true;
        session.Wake();
    }

    public async Task RunAsync(CancellationToken abort)
    {
        _ = Bridge?.RunAsync();
        try
        {
            while (await SendOrWaitAsync(abort).ConfigureAwait(false))
            {
            }
        }
        catch (Exception e) when (ConnectionControl.IsDisconnection(e))
        {
            // The reader ends the connection, after the packets that have already arrived.
        }
        catch (Exception e)
        {
            session.Control.Fail(e);
        }
    }

    /// <summary>Reads the next page of a scan, and queues it for the client.</summary>
    public async Task QueueRetainedAsync(RetainedScan scan, CancellationToken stop)
    {
        var (page, last) = await store.ReadRetainedAsync(scan, stop).ConfigureAwait(false);
        lock (session.Gate)
        {
            var lacking = page.Where(value => session.Replay?.Includes(value) != true);
            session.State.AddRetained(scan, lacking, last);
        }
    }

    /// <summary>Returns false when nothing more will be sent.</summary>
    private async ValueTask<bool> SendOrWaitAsync(CancellationToken abort)
    {
        var isLast = _isFinishing;
        if (Bridge is not null)
        {
            await Bridge.QueueCorrectionsAsync(abort).ConfigureAwait(false);
        }

        var (gap, scan) = Fill(Figures.ReadIfDue());
        if (gap is not null)
        {
            catchUp.Request(session, gap);
        }

        if (output.UnflushedBytes > 0)
        {
            return !(await output.FlushAsync(abort).ConfigureAwait(false)).IsCompleted;
        }

        if (scan is null)
        {
            return !isLast && await session.WaitForWakeAsync().ConfigureAwait(false);
        }

        await QueueRetainedAsync(scan, abort).ConfigureAwait(false);
        return true;
    }

    /// <summary>Writes what is ready, and returns what has to be read from the store.</summary>
    private (TopicPlace? Gap, RetainedScan? Scan) Fill(Publication[]? figures)
    {
        var now = context.ExpiredBy;
        var state = session.State;
        var start = output.UnflushedBytes;
        using var scope = session.Gate.EnterScope();
        if (_replies.WrittenCount > 0)
        {
            output.Write(_replies.WrittenSpan);
            _replies.ResetWrittenCount();
        }

        if (session.Control.CloseReason is not null)
        {
            Count(messages: 0, start);
            return default;
        }

        var sentFigures = figures is null || state.IsPaused ? 0 : WriteFigures(figures, now);
        var sentDirectly = state.IsPaused ? 0 : WriteDirect(now);
        var sent = 0;
        while (output.UnflushedBytes < WriteBytesMax && state.Next(now) is { } next)
        {
            sent += TryWriteMessage(next, now) ? 1 : 0;
            Bridge?.NoteSent(next);
        }

        if (state.HasWaitingCorrections && _alarm.IsCompleted)
        {
            _alarm = session.WakeAfterAsync(CorrectionQueue.Pause / 4);
        }

        session.Sent += sent;
        Count(sent + sentFigures + sentDirectly, start);
        var gap = state.Feed.NeedsPass ? state.Feed.GapStart : null;
        return (gap, state.IsPaused ? null : PendingScan);
    }

    /// <summary>Counts a whole write at once, because all connections share the totals.</summary>
    private void Count(int messages, long start)
    {
        if (output.UnflushedBytes > start)
        {
            var reports = context.Reports;
            reports.Sent.Add(messages);
            reports.Output.Add(messages + _replyCount, output.UnflushedBytes - start);
            _replyCount = 0;
        }
    }

    /// <summary>Returns the number of messages that it has written.</summary>
    private int WriteFigures(Publication[] values, DateTimeOffset now) =>
        Figures.PrepareDue(values).Count(figure => TryWriteMessage(figure, now));

    /// <summary>Writes requests and replies, and returns their number.</summary>
    private int WriteDirect(DateTimeOffset now)
    {
        var count = 0;
        while (output.UnflushedBytes < WriteBytesMax && _direct.FindNext() is { } next)
        {
            var fits = TryWriteMessage(next.Message, now);
            next.Written.SetResult(fits);
            count += fits ? 1 : 0;
        }

        return count;
    }

    private bool TryWriteMessage(Outbound next, DateTimeOffset now)
    {
        var id = next.Fields.PacketId;
        if (next.IsReceived)
        {
            Codec.Write(output, new MqttPubRelPacket { PacketIdentifier = id }, _format.IsVersion5);
            _replyCount++;
            return false;
        }

        if (next.Message.TryWrite(output, next.Fields, _format, now))
        {
            return true;
        }

        // MQTT requires that the server goes on as if the message had been delivered.
        session.State.Finish(id);
        context.Reports.ReportRefusal(
            session.Terms.Client, Reason.PacketTooLarge,
            "A message was left out, because it exceeds the client's own maximum packet size.");
        return false;
    }
}
