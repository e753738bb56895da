using System.IO.Pipelines;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>
/// Stores the messages of an authenticated client whose connection has ended before its session
/// could read them. Many scripts connect, publish and disconnect without waiting for CONNACK.
/// </summary>
/// <remarks>With a time, its retained messages lose to those that were written since.</remarks>
internal sealed class EarlyMessages(
    ListenerContext context, PublishWriter writer, RequestsFromClients requests,
    ConnectionControl control, ConnectionTerms terms, DateTimeOffset? sentAt)
{
    /// <summary>The rest of a packet can wait at its sender until the socket has room again.
    /// </summary>
    private static readonly TimeSpan RestTimeout = TimeSpan.FromSeconds(1);

    private readonly List<PendingWrite> _writes = [];
    private bool _hasPartOfPacket;

    /// <summary>The connection of its session, whose will must replace these messages.</summary>
    public long? Connection { get; set; }

    /// <summary>
    /// A takeover is no refusal, and a client that has left cannot learn that it should try again.
    /// After any other refusal, MQTT forbids handling the packets behind CONNECT.
    /// </summary>
    public static bool AreOwedTo(ConnectionControl connection) => connection
        is { CloseReason: Reason.SessionTakenOver }
        or { CloseReason: Reason.ServerBusy or Reason.ServerShuttingDown, HasClientLeft: true };

    /// <summary>Adds what the session has read but not stored, so that nothing overtakes it.
    /// </summary>
    public void AddEarlier(IEnumerable<PendingWrite> unwritten)
    {
        foreach (var write in unwritten)
        {
            if (FindNeedForSession(write.Answer is MqttPubRecPacket) is var (reason, detail))
            {
                context.Reports.ReportDropped(control.Client, write.Message.Name, reason, detail);
                continue;
            }

            _writes.Add(new(write.Message, write.Write, answer: null)
            {
                NeedsDisk = write.NeedsDisk,
            });
        }
    }

    public async Task StoreAsync(PipeReader input, PacketReader reader, CancellationToken stop)
    {
        try
        {
            for (var hasMore = true; hasMore;)
            {
                stop.ThrowIfCancellationRequested();
                var read = await ReadArrivedAsync(input, stop).ConfigureAwait(false);
                hasMore = Collect(input, read, reader);
                await WriteAsync(stop).ConfigureAwait(false);
            }

            if (_hasPartOfPacket)
            {
                ReportLoss("Its last packet is incomplete.");
            }
        }
        catch (Exception e) when (e is GossipException || ConnectionControl.IsDisconnection(e))
        {
            ReportLoss(e.Message);
        }
    }

    private void ReportLoss(string cause) => context.Reports.ReportLoss(control.Client, cause);

    /// <summary>The result is canceled if nothing more has arrived.</summary>
    private async Task<ReadResult> ReadArrivedAsync(PipeReader input, CancellationToken stop)
    {
        var reading = input.ReadAsync(stop).AsTask();
        var start = context.Time.GetTimestamp();
        var patience = _hasPartOfPacket ? RestTimeout : TimeSpan.Zero;
        while (!reading.IsCompleted
            && (control.HasArrivals || context.Time.GetElapsedTime(start) < patience))
        {
            Task poll = reading.WaitAsync(ConnectionControl.DrainPollInterval, context.Time, stop);
            await poll.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!reading.IsCompleted)
        {
            input.CancelPendingRead();
        }

        return await reading.ConfigureAwait(false);
    }

    /// <summary>Returns whether further packets can follow.</summary>
    private bool Collect(PipeReader input, ReadResult read, PacketReader reader)
    {
        var buffer = read.Buffer;
        _hasPartOfPacket = false;
        try
        {
            while (reader.TryRead(ref buffer) is { } packet)
            {
                context.Reports.Input.Add(packets: 1, packet.Bytes);
                if (packet.Content is MqttDisconnectPacket disconnect)
                {
                    control.NoteDisconnect(disconnect);
                    return false;
                }

                if (packet.Content is MqttPublishPacket publish)
                {
                    Add(publish, packet);
                }
            }

            _hasPartOfPacket = !buffer.IsEmpty || reader.IsSkipping;
            return read is { IsCompleted: false, IsCanceled: false };
        }
        catch (MqttRefusalException e)
        {
            context.Reports.ReportRefusal(control.Client, e.Reason, e.Message);
            return false;
        }
        finally
        {
            input.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private void Add(MqttPublishPacket publish, ClientPacket packet)
    {
        var rules = terms.Publishing;
        var message = rules.Read(publish, packet.Properties);
        var beginsExchange = publish.QualityOfServiceLevel == MqttQualityOfServiceLevel.ExactlyOnce
            || requests.IsRequest(publish);
        var refusal = message is null ? rules.ExplainRefusalOf(publish.Topic)
            : rules.IsTooLarge(publish, packet.Bytes) ? (Reason.PacketTooLarge, rules.TooLarge)
            : FindNeedForSession(beginsExchange);
        if (refusal is var (reason, detail))
        {
            context.Reports.ReportDropped(control.Client, publish.Topic, reason, detail);
            return;
        }

        var connection = Connection ?? LatestWrite.VersionAt(sentAt ?? context.Now);
        var stored = message!.IsRetained ? message.From(connection) : message;
        _writes.Add(new(message, stored.ToWrite(context.Options.PartitionBy), answer: null)
        {
            NeedsDisk = publish.QualityOfServiceLevel != MqttQualityOfServiceLevel.AtMostOnce,
        });
    }

    /// <summary>Only a session can recognize a repeat with QoS 2, or receive a reply.</summary>
    private (Reason, string)? FindNeedForSession(bool beginsExchange) =>
        beginsExchange || terms.IsBridge
            ? (control.CloseReason!.Value,
                "Its connection ended before the message was stored, so it must send it again.")
            : null;

    private async Task WriteAsync(CancellationToken stop)
    {
        if (sentAt is { } since)
        {
            _writes.ForEach(write => write.DateBack(since));
        }

        await writer.WriteAsync(_writes, stop).ConfigureAwait(false);
        var refused = _writes.FindAll(write => write.Refusal is not null);
        refused.ForEach(write => context.Reports.ReportDropped(
            control.Client, write.Message.Name, Reason.QuotaExceeded, write.Refusal!));
        context.Reports.Received.Add(_writes.Count - refused.Count);
        _writes.Clear();
    }
}
