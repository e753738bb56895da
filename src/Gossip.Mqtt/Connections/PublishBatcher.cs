using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>
/// Stores one client's messages, and answers them in order. One write is in flight at a time, and
/// the next contains all that has arrived meanwhile.
/// </summary>
internal sealed class PublishBatcher(
    ListenerParts parts, ActiveSession session, PacketSender sender, CancellationToken abort)
{
    /// <summary>About what fits into one entry. Beyond it, the socket is not read.</summary>
    private const int BatchBytesMax = 512 * 1024;

    private Batch? _waiting;
    private Batch? _inFlight;

    /// <summary>Completes when all messages so far are answered, or have failed.</summary>
    public Task Idle { get; private set; } = Task.CompletedTask;

    private int ExchangesMax =>
        session.Terms.Format.IsVersion5 ? PublishRules.ReceiveMaximum : ushort.MaxValue;

    /// <summary>Adds a message, and returns whether there is room for another.</summary>
    /// <exception cref="MqttRefusalException">The message is invalid.</exception>
    public bool Add(MqttPublishPacket packet, PropertySet present, int packetBytes)
    {
        var message = session.Terms.Publishing.Read(packet, present);
        var reason = message is null ? Reason.NotAuthorized : Reason.Success;
        var answer = Replies.ToPublish(packet, reason);
        if (message is null)
        {
            RefuseName(needsAnswer: answer is not null);
        }

        var write = (message is { IsRetained: true }
            ? message.From(session.Record.Connection)
            : message)?.ToWrite(parts.Context.Options.PartitionBy);
        write = session.Control.WaitingSince is { } since && write is { Key: not null }
            ? write with { Version = LatestWrite.VersionAt(since) }
            : write;
        using var scope = session.Gate.EnterScope();
        var batch = _waiting ??= new();
        var isRepeat = message is not null
            && packet.QualityOfServiceLevel == MqttQualityOfServiceLevel.ExactlyOnce
            && !session.State.Inbound.TryBegin(packet.PacketIdentifier, message, ExchangesMax);
        if (write is not null && !isRepeat)
        {
            batch.Writes.Add(write);
        }

        if (answer is not null)
        {
            batch.Answers.Add(answer);
        }

        batch.Bytes += packetBytes;
        return batch.Bytes < BatchBytesMax && batch.Writes.Count < PublishRules.ReceiveMaximum;
    }

    /// <summary>Starts to write, unless a write is in flight. Only the reader calls it.</summary>
    public void Flush()
    {
        lock (session.Gate)
        {
            if (_inFlight is not null || BeginNext() is null)
            {
                return;
            }
        }

        Idle = WriteAllAsync();
    }

    /// <summary>
    /// Stores the remaining messages. It forgets the QoS 2 ids of those that failed, so that the
    /// client's next attempt is not taken for a repeat.
    /// </summary>
    public async Task CloseAsync()
    {
        Flush();
        await Idle.ConfigureAwait(false);
        using var scope = session.Gate.EnterScope();
        MqttPacket[] unsent = [.. _inFlight?.Answers ?? [], .. _waiting?.Answers ?? []];
        foreach (var answer in unsent.OfType<MqttPubRecPacket>())
        {
            session.State.Inbound.End(answer.PacketIdentifier);
        }
    }

    private void RefuseName(bool needsAnswer)
    {
        const string Detail = "It may not publish under this name.";

        // Version 3.1.1 has no negative answer, and a positive one would promise delivery.
        MqttRefusalException.ThrowIf(
            needsAnswer && !session.Terms.Format.IsVersion5, Reason.NotAuthorized, Detail);
        parts.Context.Reports.ReportRefusal(session.Terms.Client, Reason.NotAuthorized, Detail);
    }

    private Batch? BeginNext()
    {
        using var scope = session.Gate.EnterScope();
        _inFlight = _waiting;
        _waiting = null;
        return _inFlight;
    }

    /// <summary>After a failure the batch stays in flight, so that no later one passes it.
    /// </summary>
    private async Task WriteAllAsync()
    {
        try
        {
            for (var batch = _inFlight; batch is not null; batch = BeginNext())
            {
                if (batch.Writes.Count > 0)
                {
                    await parts.Topic.WriteAsync(batch.Writes, batch.Answers.Count, abort)
                        .ConfigureAwait(false);
                }

                parts.Context.Reports.Received.Add(batch.Writes.Count);
                lock (session.Gate)
                {
                    batch.Answers.ForEach(sender.Reply);
                }

                session.Wake();
            }
        }
        catch (Exception e)
        {
            session.Control.Fail(e);
        }
    }

    private sealed class Batch
    {
        public List<LatestWrite> Writes { get; } = [];

        public List<MqttPacket> Answers { get; } = [];

        public int Bytes { get; set; }
    }
}
