using System.Buffers;
using System.IO.Pipelines;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Connections;

/// <summary>Handles the packets that a client sends after its CONNECT, in order.</summary>
internal sealed class PacketReceiver(
    ActiveSession session, PacketReader reader, PacketSender sender, PublishBatcher publishes,
    SubscriptionChanges subscriptions)
{
    /// <summary>The expiry of the session, which a DISCONNECT can change.</summary>
    public TimeSpan Expiry { get; private set; } = session.Terms.Expiry;

    private bool IsOpen => session.Control.CloseReason is null;

    public async Task RunAsync(PipeReader input)
    {
        for (var hasMore = true; hasMore && IsOpen;)
        {
            var read = await input.ReadAsync(session.Control.Closing).ConfigureAwait(false);
            var buffer = read.Buffer;
            try
            {
                while (HandleReady(ref buffer) is { } waiting)
                {
                    await HandleAfterPublishesAsync(waiting).ConfigureAwait(false);
                }
            }
            finally
            {
                input.AdvanceTo(buffer.Start, read.Buffer.End);
            }

            hasMore = !read.IsCompleted;
        }
    }

    /// <summary>Handles whole packets, and returns the first that must wait for the store.
    /// </summary>
    private MqttPacket? HandleReady(ref ReadOnlySequence<byte> buffer)
    {
        var length = buffer.Length;
        MqttPacket? waiting = null;
        var hasOnlyPublishes = true;
        while (waiting is null && IsOpen && reader.TryRead(ref buffer) is { } packet)
        {
            waiting = TryHandle(packet) ? null : packet.Content;
            hasOnlyPublishes &= packet.Content is MqttPublishPacket;
        }

        if (buffer.Length < length)
        {
            session.Control.NoteActivity();
        }

        publishes.Flush();

        // A PUBLISH gives the sender no work until it is stored.
        if (!hasOnlyPublishes)
        {
            session.Wake();
        }

        return waiting;
    }

    private async Task HandleAfterPublishesAsync(MqttPacket packet)
    {
        await publishes.Idle.WaitAsync(session.Control.Closing).ConfigureAwait(false);
        await (packet switch
        {
            MqttSubscribePacket subscribe => subscriptions.SubscribeAsync(subscribe),
            MqttUnsubscribePacket unsubscribe => subscriptions.UnsubscribeAsync(unsubscribe),
            _ => Task.CompletedTask,
        }).ConfigureAwait(false);
        session.Wake();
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
        if (packet.ReasonCode == MqttDisconnectReasonCode.NormalDisconnection)
        {
            session.Control.DiscardWill();
        }

        session.Control.Close(Reason.Success);
    }
}
