using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>Handles the packets that a client sends after its CONNECT, in order.</summary>
internal sealed class PacketReceiver(
    ActiveSession session, PacketInput input, PacketSender sender, PublishBatcher publishes,
    SubscriptionChanges subscriptions)
{
    /// <summary>Whether the client has sent DISCONNECT.</summary>
    public bool HasDisconnected { get; private set; }

    /// <summary>Whether the reading waits for a write, or has ended during such a wait.</summary>
    public bool IsHeldUp { get; private set; }

    /// <summary>The expiry of the session, which a DISCONNECT can change.</summary>
    public TimeSpan Expiry { get; private set; } = session.Terms.Expiry;

    /// <summary>
    /// A takeover, also by an operator, does not discard packets that have already been read.
    /// </summary>
    private bool IsOpen => !HasDisconnected && session.Control
        is { CloseReason: null or Reason.SessionTakenOver }
        or { CloseReason: Reason.AdministrativeAction, IsTakenOver: true };

    public async Task RunAsync()
    {
        try
        {
            while (IsOpen && await input.TryFillAsync().ConfigureAwait(false))
            {
                while (HandleReady() is { } waiting)
                {
                    await input.WaitAsync(HandleAfterPublishesAsync(waiting), AnswerPing)
                        .ConfigureAwait(false);
                }
            }
        }
        finally
        {
            input.Release();
        }
    }

    private void AnswerPing()
    {
        sender.Reply(MqttPingRespPacket.Instance);
        session.Wake();
    }

    /// <summary>Handles whole packets, and returns the first that must wait for the store.
    /// </summary>
    private MqttPacket? HandleReady()
    {
        MqttPacket? waiting = null;
        var hasPackets = IsOpen && TryHandlePubAcks();
        var hasOnlyPublishes = !hasPackets;
        while (waiting is null && IsOpen && input.TryRead() is { } packet)
        {
            waiting = TryHandle(packet) ? null : packet.Content;
            hasPackets = true;
            hasOnlyPublishes &= packet.Content is MqttPublishPacket;
        }

        if (hasPackets)
        {
            session.Control.NoteActivity();
            sender.Bridge?.NoteAnyPacket();
        }

        publishes.Flush();

        // A PUBLISH gives the sender no work until it is stored.
        if (!hasOnlyPublishes)
        {
            session.Wake();
        }

        return waiting;
    }

    private bool TryHandlePubAcks()
    {
        Span<ushort> ids = stackalloc ushort[OutboundWindow.CountMax];
        var count = input.ReadPubAcks(ids);
        if (count == 0)
        {
            return false;
        }

        using var scope = session.Gate.EnterScope();
        foreach (var id in ids[..count])
        {
            session.State.HandlePubAck(id);
        }

        return true;
    }

    private async Task HandleAfterPublishesAsync(MqttPacket packet)
    {
        // The input must be read before the first wait, during which it is searched for pings.
        var subscribes = ReadSeries<MqttSubscribePacket>(packet);
        var unsubscribes = ReadSeries<MqttUnsubscribePacket>(packet);
        IsHeldUp = true;
        await publishes.Idle.WaitAsync(session.Control.Closing).ConfigureAwait(false);
        IsHeldUp = false;
        await (packet switch
        {
            MqttSubscribePacket => subscriptions.SubscribeAsync(subscribes),
            MqttUnsubscribePacket => subscriptions.UnsubscribeAsync(unsubscribes),
            _ => Task.CompletedTask,
        }).ConfigureAwait(false);
        session.Wake();
    }

    /// <summary>
    /// Returns a packet and those of its type that follow directly, so that they share one write.
    /// The list is empty if the packet has another type.
    /// </summary>
    private List<T> ReadSeries<T>(MqttPacket first)
        where T : MqttPacket
    {
        List<T> packets = [];
        for (var next = first as T; next is not null; next = input.TryRead<T>())
        {
            packets.Add(next);
        }

        return packets;
    }

    private bool TryHandle(ClientPacket packet)
    {
        switch (packet.Content)
        {
            case MqttPublishPacket publish:
                return publishes.Add(publish, packet.Properties, packet.Bytes);
            case MqttSubscribePacket or MqttUnsubscribePacket:
                return false;
            case MqttPacketWithIdentifier step:
                AdvanceExchange(step);
                break;
            case MqttPingReqPacket:
                sender.Reply(MqttPingRespPacket.Instance);
                break;
            case MqttDisconnectPacket disconnect:
                Disconnect(disconnect, packet.Properties);
                break;
        }

        return true;
    }

    private void AdvanceExchange(MqttPacketWithIdentifier step)
    {
        using var scope = session.Gate.EnterScope();
        if (session.State.Advance(step) is { } answer)
        {
            sender.Reply(answer);
        }
    }

    private void Disconnect(MqttDisconnectPacket packet, PropertySet present)
    {
        Expiry = session.Terms.ExpiryAfter(packet, present);
        session.Control.NoteDisconnect(packet);
        HasDisconnected = true;
        session.Control.Close(Reason.Success);
    }
}
