using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Requests;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>
/// Stores one client's messages, and answers them in order. One write is in flight at a time, and
/// the next contains all that has arrived meanwhile.
/// </summary>
internal sealed class PublishBatcher(
    ListenerContext context, PublishWriter writer, RequestsToClients toClients,
    RequestsFromClients fromClients, ActiveSession session, PacketSender sender,
    Func<Task> recoverIfPaused, CancellationToken abort)
{
    /// <summary>About what fits into one entry. Beyond it, the socket is not read.</summary>
    private const int BatchBytesMax = 512 * 1024;

    /// <summary>The writes that a 3.1.1 client will repeat on its next connection.</summary>
    private readonly List<PendingWrite> _repeated = [];
    private Batch? _waiting;
    private Batch? _inFlight;

    /// <summary>Completes when all messages so far are answered, or have failed.</summary>
    public Task Idle { get; private set; } = Task.CompletedTask;

    /// <summary>After <see cref="CloseAsync"/>, the messages behind a write that failed.</summary>
    public IEnumerable<PendingWrite> Unwritten => _waiting?.Writes ?? [];

    private int ExchangesMax =>
        session.Terms.Format.IsVersion5 ? PublishRules.ReceiveMaximum : ushort.MaxValue;

    /// <summary>Adds a message, and returns whether there is room for another.</summary>
    /// <exception cref="MqttRefusalException">The message is invalid.</exception>
    public bool Add(MqttPublishPacket packet, PropertySet present, int packetBytes)
    {
        var (message, reason) = Read(packet, present, packetBytes);
        var answer = reason == Reason.PacketTooLarge ? null : Replies.ToPublish(packet, reason);
        var write = (message is { IsRetained: true }
            ? message.From(session.Record.Connection)
            : message)?.ToWrite(context.Options.PartitionBy);
        using var scope = session.Gate.EnterScope();
        var batch = _waiting ??= new();
        if (write is not null && TryBeginExchange(packet, message!))
        {
            batch.Writes.Add(new(message!, write, answer));
        }

        if (answer is not null)
        {
            batch.Answers.Add(answer);
        }

        batch.Bytes += packetBytes;
        return batch.Bytes < BatchBytesMax && batch.Writes.Count < PublishRules.ReceiveMaximum;
    }

    /// <summary>Answers a message that breaks the protocol, and closes the connection.</summary>
    public void RefuseInvalid(MqttPublishPacket packet, MqttRefusalException violation)
    {
        var reason = violation.Reason;
        var code = reason == Reason.NameInvalid ? reason : Reason.UnspecifiedError;
        if (Replies.ToPublish(packet, code) is { } answer)
        {
            using var scope = session.Gate.EnterScope();
            _waiting ??= new();
            _waiting.Answers.Add(answer);
        }

        var detail = ListenerReports.DescribeDropped(packet.Topic, violation.Message);
        session.Control.Refuse(reason, detail);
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

    private static bool IsRetained(PendingWrite write) => write.Message.IsRetained;

    /// <summary>Returns false for a repeat of a message with QoS 2.</summary>
    private bool TryBeginExchange(MqttPublishPacket packet, ClientMessage message)
    {
        if (packet.QualityOfServiceLevel != MqttQualityOfServiceLevel.ExactlyOnce)
        {
            return true;
        }

        using var scope = session.Gate.EnterScope();
        return session.State.Inbound.TryBegin(packet.PacketIdentifier, message, ExchangesMax);
    }

    /// <summary>
    /// Returns the message to store, or else the reason with which it is answered. Version 3.1.1
    /// has only a positive answer, which a message that is too large does not get. Its client stays
    /// connected, because it would repeat that message before all others at each new connection.
    /// </summary>
    private (ClientMessage? Message, Reason Reason) Read(
        MqttPublishPacket packet, PropertySet present, int packetBytes)
    {
        var rules = session.Terms.Publishing;
        var message = rules.Read(packet, present);
        var isReply = ReplyNames.Includes(packet.Topic);
        var isAwaited = isReply && toClients.TryTakeReply(session, packet, packetBytes);
        if (rules.IsTooLarge(packet, packetBytes))
        {
            ReportDropped(packet.Topic, Reason.PacketTooLarge, rules.TooLarge);

            // PUBACK and PUBREC have no code for a size.
            return (
                null,
                session.Terms.Format.IsVersion5 ? Reason.QuotaExceeded : Reason.PacketTooLarge);
        }

        if (isReply)
        {
            return (null, isAwaited ? Reason.Success : Reason.NoMatchingSubscribers);
        }

        if (message is null)
        {
            var (reason, detail) = rules.ExplainRefusalOf(packet.Topic);
            ReportDropped(packet.Topic, reason, detail);
            return (null, reason);
        }

        return fromClients.IsRequest(packet)
            ? (null, StartRequest(packet, message))
            : (message, Reason.Success);
    }

    private Reason StartRequest(MqttPublishPacket packet, ClientMessage request)
    {
        var reason = TryBeginExchange(packet, request)
            ? fromClients.Start(session, packet, request)
            : Reason.Success;
        if (reason != Reason.Success)
        {
            // A refusal ends an exchange with QoS 2, so the client may use its id again.
            using var scope = session.Gate.EnterScope();
            session.State.Inbound.End(packet.PacketIdentifier);
        }

        return reason;
    }

    private void ReportDropped(string name, Reason reason, string detail) =>
        context.Reports.ReportDropped(session.Control.Client, name, reason, detail);

    /// <summary>Refuses a message for which there was no room.</summary>
    private void RefuseWrite(PendingWrite write)
    {
        var (name, isVersion5) = (write.Message.Name, session.Terms.Format.IsVersion5);
        if (write.Answer is not null)
        {
            WithdrawAnswer(write.Answer);
        }

        if (write.Answer is null || (write.CanNeverFit && !isVersion5))
        {
            ReportDropped(name, Reason.QuotaExceeded, write.Refusal!);
            return;
        }

        var detail = $"Its message to '{MqttLog.Printable(name)}' is not stored. {write.Refusal}";
        if (isVersion5)
        {
            context.Reports.ReportRefusal(session.Control.Client, Reason.QuotaExceeded, detail);
        }
        else
        {
            // The client repeats the message, which may fit then. The other answers are still sent.
            _repeated.Add(write);
            session.Control.Refuse(Reason.QuotaExceeded, detail);
        }
    }

    /// <summary>Also withdraws the answers to repeats of a QoS 2 message, which have no write.
    /// </summary>
    private void WithdrawAnswer(MqttPacket answer)
    {
        using var scope = session.Gate.EnterScope();
        var exchange = (answer as MqttPubRecPacket)?.PacketIdentifier;
        if (exchange is { } id)
        {
            session.State.Inbound.End(id);
        }

        foreach (var batch in new[] { _inFlight, _waiting }.OfType<Batch>())
        {
            if (session.Terms.Format.IsVersion5)
            {
                batch.Answers.FindAll(IsAffected)
                    .ForEach(packet => Replies.SetReason(packet, Reason.QuotaExceeded));
            }
            else
            {
                batch.Answers.RemoveAll(IsAffected);
            }
        }

        bool IsAffected(MqttPacket other) => other == answer
            || (other is MqttPubRecPacket repeat && repeat.PacketIdentifier == exchange);
    }

    /// <summary>See <see cref="PendingWrite.FollowEarlierRefusal"/>.</summary>
    private void LinkRetainedWrites(Batch batch)
    {
        if (session.Terms.Format.IsVersion5 || !batch.Writes.Exists(IsRetained))
        {
            return;
        }

        Dictionary<string, PendingWrite> latest = [];
        foreach (var write in _repeated.Concat(batch.Writes).Where(IsRetained))
        {
            write.Earlier = latest.GetValueOrDefault(write.Message.Name);
            if (write.Answer is not null)
            {
                latest[write.Message.Name] = write;
            }
        }
    }

    /// <summary>
    /// A client repeats a refused value, but not a newer one with QoS 0, so the older one would win
    /// in the end. If the newer one fits, the older one is passed on without being retained.
    /// </summary>
    private async Task WriteReplacedAsync(Batch batch)
    {
        if (session.Terms.Format.IsVersion5)
        {
            return;
        }

        var refused = batch.Writes
            .Where(write => IsRetained(write) && write is { Refusal: not null, CanNeverFit: false })
            .GroupBy(write => write.Message.Name);
        foreach (var values in refused)
        {
            await WriteReplacedAsync([.. values]).ConfigureAwait(false);
        }
    }

    /// <summary>Takes the refused values of one name, in their order.</summary>
    private async Task WriteReplacedAsync(PendingWrite[] refused)
    {
        var values = refused.SkipWhile(write => write.Answer is null).ToArray();
        var last = Array.FindLastIndex(values, write => write.Answer is null);

        // A value that was refused in an earlier batch is repeated anyway.
        if (last < 0 || values[0].Earlier?.TemporaryRefusal is not null)
        {
            return;
        }

        await writer.WriteReplacedAsync(values[..last], values[last], abort).ConfigureAwait(false);
        if (values[last].Refusal is null)
        {
            var later = values[(last + 1)..];
            Array.ForEach(later, write => write.Refusal = null);
            await writer.WriteAsync(later, abort).ConfigureAwait(false);
        }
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
                await recoverIfPaused().ConfigureAwait(false);
                if (session.Control.WaitingSince is { } since)
                {
                    batch.Writes.ForEach(write => write.DateBack(since));
                }

                if (sender.Bridge is { } bridge)
                {
                    await bridge.ProtectValuesAsync(batch.Writes, abort).ConfigureAwait(false);
                }

                LinkRetainedWrites(batch);
                await writer.WriteAsync(batch.Writes, abort).ConfigureAwait(false);
                await WriteReplacedAsync(batch).ConfigureAwait(false);
                sender.Bridge?.NoteStored();
                var refused = batch.Writes.FindAll(write => write.Refusal is not null);
                refused.ForEach(RefuseWrite);
                context.Reports.Received.Add(batch.Writes.Count - refused.Count);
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
        public List<PendingWrite> Writes { get; } = [];

        public List<MqttPacket> Answers { get; } = [];

        public int Bytes { get; set; }
    }
}
