using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>Performs the steps of one client, and checks each packet that it reads.</summary>
internal sealed class ScriptClient(Stage stage, string id, bool isVersion5)
{
    private readonly IncomingExchanges _incoming = new(id);
    private readonly OrderedDictionary<ushort, Outgoing> _outgoing = [];
    private readonly List<Wire> _takenOver = [];
    private Wire? _wire;

    public string Id => id;

    public bool IsConnected => _wire is not null;

    private ModelBroker Model => stage.Model;

    public Task PerformAsync(Step step) => step switch
    {
        Step.Connect connect => ConnectAsync(connect),
        Step.ConnectTwice => ConnectTwiceAsync(),
        Step.Subscribe(var filter, var qos) => SubscribeAsync(filter, qos),
        Step.Unsubscribe(var filter) => UnsubscribeAsync(filter),
        Step.Publish(var note, var until) => PublishAsync(note, until),
        Step.Withhold(var answers) => Task.FromResult(_incoming.Withheld = answers),
        Step.Leave leave => LeaveAsync(leave),
        _ => ReceiveAsync(),
    };

    public async Task SubscribeAsync(string filter, int qos)
    {
        Model.Subscribe(id, filter, qos);
        var level = (MqttQualityOfServiceLevel)qos;
        await SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = NextId(),
            TopicFilters = [new() { Topic = stage.Prefix + filter, QualityOfServiceLevel = level }],
        });
        var granted = (int)(await ReadAnswerAsync<MqttSubAckPacket>()).ReasonCodes.Single();
        DisagreementException.ThrowUnless(granted == qos, $"SUBACK gave {id} the code {granted}.");
    }

    /// <summary>Publishes a message without waiting for an answer.</summary>
    public Task BeginAsync(Note note) => SendAsync(NextId(), new(note), isRepeat: false);

    public Task FinishPublishesAsync() => ReadWhileAsync(Unanswered);

    /// <summary>Reads until the broker owes the client nothing.</summary>
    public Task ReceiveAsync() =>
        ReadWhileAsync(() => Model[id].Due.Concat(_incoming.Due).Concat(Unanswered()));

    /// <summary>Checks that the broker has closed the connections that were taken over.</summary>
    public async Task CheckTakeoversAsync()
    {
        foreach (var wire in _takenOver)
        {
            var last = await WaitAsync(wire.Closed, "the end of its earlier connection");
            DisagreementException.ThrowUnless(
                !isVersion5 || Model.Has(Deviations.NoReasonAtTakeover) || last is
                    MqttDisconnectPacket { ReasonCode: MqttDisconnectReasonCode.SessionTakenOver },
                $"A takeover lacks 0x8E: the earlier connection of {id} ended with {last}.");
        }

        _takenOver.Clear();
    }

    /// <summary>It reuses ids as early as possible, which exposes those that a broker keeps.
    /// </summary>
    private ushort NextId() =>
        (ushort)Enumerable.Range(1, ushort.MaxValue).First(n => !_outgoing.ContainsKey((ushort)n));

    private IEnumerable<string> Unanswered() =>
        _outgoing.Values.Select(outgoing => $"the answer to {outgoing.Note}");

    private MqttConnectPacket ToPacket(Step.Connect connect) => new()
    {
        ClientId = stage.Prefix + id,
        CleanSession = connect.IsClean,
        SessionExpiryInterval = connect.IsPersistent && isVersion5 ? 3600u : 0,
        WillFlag = connect.Will is not null,
        WillTopic = stage.Prefix + connect.Will?.Name,
        WillMessage = Encoding.UTF8.GetBytes(connect.Will?.Text ?? ""),
        WillQoS = (MqttQualityOfServiceLevel)(connect.Will?.Qos ?? 0),
        WillRetain = connect.Will?.Retain == true,
    };

    private async Task ConnectAsync(Step.Connect connect)
    {
        if (_wire is not null)
        {
            await ProtectLastPacketsAsync();
            _takenOver.Add(_wire);
        }

        _wire = await stage.OpenAsync(connect.Node, isVersion5);
        await SendAsync(ToPacket(connect));
        await BeginSessionAsync(connect);
    }

    /// <summary>Either connection may win, and the broker must close the other one.</summary>
    private async Task ConnectTwiceAsync()
    {
        var connect = new Step.Connect(0, IsClean: false, IsPersistent: true, Will: null);
        Wire[] wires = [await stage.OpenAsync(0, isVersion5), await stage.OpenAsync(1, isVersion5)];
        await Task.WhenAll(wires.Select(wire => wire.SendAsync(ToPacket(connect))));
        var closed = await WaitAsync(
            Task.WhenAny(wires.Select(wire => wire.Closed)), "the end of one of two connections");
        _wire = wires.First(wire => wire.Closed != closed);
        await BeginSessionAsync(connect);
    }

    private async Task BeginSessionAsync(Step.Connect connect)
    {
        var isPresent = Model.Connect(id, connect);
        if (connect.Early is { } early)
        {
            await BeginAsync(early);
        }

        var answer = await ReadAsync("CONNACK");
        DisagreementException.ThrowUnless(
            answer is MqttConnAckPacket { ReasonCode: 0, ReturnCode: 0 } accepted
            && accepted.IsSessionPresent == isPresent,
            $"CONNACK is wrong: {id} expected success with present={isPresent}.");
        _incoming.Reconnect(isPresent);
        var unfinished = isPresent ? _outgoing.ToArray() : [];
        _outgoing.Clear();
        foreach (var (packetId, (note, isReleased, _)) in unfinished)
        {
            // A broker publishes a QoS 1 message again, and the mark tells the two copies apart.
            var repeated = note.Qos == 1 ? note with { Text = $"{note.Text}+" } : note;
            await SendAsync(packetId, new(repeated, isReleased), isRepeat: true);
        }

        await FinishPublishesAsync();
    }

    private async Task UnsubscribeAsync(string filter)
    {
        Model[id].Unsubscribe(filter);
        await SendAsync(new MqttUnsubscribePacket
        {
            PacketIdentifier = NextId(),
            TopicFilters = [stage.Prefix + filter],
        });
        await ReadAnswerAsync<MqttUnsubAckPacket>();
    }

    private async Task PublishAsync(Note note, Progress until)
    {
        var packetId = NextId();
        var outgoing = new Outgoing(note, WithholdsRelease: until == Progress.Recorded);
        await SendAsync(packetId, outgoing, isRepeat: false);
        await ReadWhileAsync(() => until switch
        {
            Progress.Finished => Unanswered(),
            Progress.Sent => [],
            _ => _outgoing[packetId] == outgoing ? [$"PUBREC for {note}"] : [],
        });
    }

    private async Task LeaveAsync(Step.Leave leave)
    {
        await ProtectLastPacketsAsync();
        var (ending, wire) = (leave.Ending, _wire!);
        var discardsWill = ending is Ending.Disconnect or Ending.DisconnectAndReset;
        if (discardsWill || ending == Ending.DisconnectWithWill)
        {
            await SendAsync(new MqttDisconnectPacket
            {
                ReasonCode = discardsWill ? 0 : MqttDisconnectReasonCode.DisconnectWithWillMessage,
            });
        }

        var isReset = ending is Ending.Reset or Ending.DisconnectAndReset;
        if (Model.Has(Deviations.DropsLastPackets) ? ending != Ending.Reset
            : !isReset && !leave.Returns)
        {
            await wire.FinishAsync();
        }

        if (isReset)
        {
            wire.Reset();
        }

        wire.Dispose();
        _wire = null;
        Model.End(id, hasWill: !discardsWill);
    }

    /// <summary>Mosquitto handles packets one by one, so its PINGRESP follows them all.</summary>
    private async Task ProtectLastPacketsAsync()
    {
        if (Model.Has(Deviations.DropsLastPackets))
        {
            await _wire!.SendAsync(MqttPingReqPacket.Instance);
            while (await _wire.ReadAsync() is not (null or MqttPingRespPacket))
            {
                // The client is leaving, so these packets count as unread.
            }
        }
    }

    private Task SendAsync(ushort packetId, Outgoing outgoing, bool isRepeat)
    {
        var note = outgoing.Note;
        if (note.Qos > 0)
        {
            _outgoing[packetId] = outgoing;
        }

        if (outgoing.IsReleased)
        {
            Model.Release(id, note);
            return SendAsync(new MqttPubRelPacket { PacketIdentifier = packetId });
        }

        Model.Publish(id, note);
        var text = note.Text.PadRight(note.Bytes);
        var packet = RawClient.Publish(stage.Prefix + note.Name, text, note.Qos, packetId);
        (packet.Retain, packet.Dup) = (note.Retain, isRepeat);
        return SendAsync(packet);
    }

    private Task SendAsync(MqttPacket? packet)
    {
        if (packet is null)
        {
            return Task.CompletedTask;
        }

        stage.Log(id, "sends", packet);
        return _wire!.SendAsync(packet);
    }

    private async Task<T> WaitAsync<T>(Task<T> task, string awaited)
    {
        try
        {
            return await task.WaitAsync(Brokers.Patience);
        }
        catch (TimeoutException)
        {
            throw new DisagreementException($"Something never came: {id} waited for {awaited}.");
        }
    }

    private async Task<MqttPacket> ReadAsync(string awaited)
    {
        var packet = await WaitAsync(_wire!.ReadAsync(), awaited);
        DisagreementException.ThrowUnless(
            packet is not null, $"A connection was closed: {id} waited for {awaited}.");
        stage.Log(id, "gets ", packet);
        return packet;
    }

    private async Task ReadWhileAsync(Func<IEnumerable<string>> due)
    {
        while (due().FirstOrDefault() is { } awaited)
        {
            await HandleAsync(await ReadAsync(awaited));
        }
    }

    private async Task<T> ReadAnswerAsync<T>()
    {
        while (true)
        {
            var packet = await ReadAsync(typeof(T).Name);
            if (packet is T answer)
            {
                return answer;
            }

            await HandleAsync(packet);
        }
    }

    private Task HandleAsync(MqttPacket packet)
    {
        var packetId = (packet as MqttPacketWithIdentifier)?.PacketIdentifier ?? 0;
        switch (packet, _outgoing.GetValueOrDefault(packetId))
        {
            case (MqttPublishPacket publish, _):
                var note = stage.NoteOf(publish);
                if (!_incoming.IsRetransmission(publish, note))
                {
                    Model[id].Receive(note);
                }

                return SendAsync(_incoming.Answer(packetId, note));
            case (MqttPubRelPacket, _):
                return SendAsync(_incoming.Release(packetId));
            case (MqttPubAckPacket or MqttPubRecPacket, { Note.IsOversized: true }) when isVersion5:
                var code = (int?)(packet as MqttPubAckPacket)?.ReasonCode
                    ?? (int)((MqttPubRecPacket)packet).ReasonCode;
                DisagreementException.ThrowUnless(
                    code >= 0x80, $"A message above the limit was accepted: {id} got {packet}.");
                _outgoing.Remove(packetId);
                return Task.CompletedTask;
            case (MqttPubAckPacket { ReasonCode: < MqttPubAckReasonCode.UnspecifiedError },
                { Note.Qos: 1 }):
            case (MqttPubCompPacket, { IsReleased: true }):
                _outgoing.Remove(packetId);
                return Task.CompletedTask;
            case (MqttPubRecPacket { ReasonCode: < MqttPubRecReasonCode.UnspecifiedError },
                { Note.Qos: 2, IsReleased: false } recorded):
                var released = _outgoing[packetId] = recorded with { IsReleased = true };
                return recorded.WithholdsRelease
                    ? Task.CompletedTask
                    : SendAsync(packetId, released, isRepeat: false);
            default:
                throw new DisagreementException($"A packet is unexpected: {id} got {packet}.");
        }
    }

    /// <summary>An unfinished message from this client, which is released after PUBREC.</summary>
    private sealed record Outgoing(
        Note Note, bool IsReleased = false, bool WithholdsRelease = false);
}
