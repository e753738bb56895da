using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>
/// The unfinished exchanges of the messages to one client, which outlast its connections. It is as
/// strict as FreeRTOS coreMQTT: a PUBREL that answers no PUBREC is an error.
/// </summary>
internal sealed class IncomingExchanges(string client)
{
    private readonly Dictionary<ushort, Exchange> _open = [];

    private enum Phase
    {
        Published,
        Recorded,
        Released,
    }

    public Withheld Withheld { get; set; }

    /// <summary>The exchanges in which it is the broker's turn.</summary>
    public IEnumerable<string> Due =>
        from pair in _open
        where !pair.Value.IsWithheld
        let packet = pair.Value.Phase == Phase.Published ? "a retransmission" : "PUBREL"
        select $"{packet} for #{pair.Key} {pair.Value.Note}";

    /// <summary>Begins a connection, on which the broker must continue each exchange (4.4).
    /// </summary>
    public void Reconnect(bool isSessionPresent)
    {
        Withheld = Withheld.Nothing;
        foreach (var (id, exchange) in _open.ToArray())
        {
            _open[id] = exchange with { IsWithheld = false };
        }

        if (!isSessionPresent)
        {
            _open.Clear();
        }
    }

    /// <summary>Returns whether a PUBLISH repeats that of an unfinished exchange.</summary>
    public bool IsRetransmission(MqttPublishPacket packet, Note note)
    {
        if (!_open.TryGetValue(packet.PacketIdentifier, out var open))
        {
            return false;
        }

        DisagreementException.ThrowUnless(
            open is { IsWithheld: false, Phase: not Phase.Released } && open.Note == note,
            $"A packet id is still in use: {client} got {note} under the id of {open.Note}.");
        DisagreementException.ThrowUnless(
            packet.Dup, $"A retransmission lacks DUP: {client} got {note} again.");
        return true;
    }

    /// <summary>Returns the answer to a PUBLISH, if the client gives one.</summary>
    public MqttPacket? Answer(ushort id, Note note)
    {
        if (note.Qos == 0)
        {
            return null;
        }

        if (Withheld == Withheld.Everything)
        {
            _open[id] = new(note, Phase.Published, IsWithheld: true);
            return null;
        }

        if (note.Qos == 1)
        {
            _open.Remove(id);
            return new MqttPubAckPacket { PacketIdentifier = id };
        }

        _open[id] = new(note, Phase.Recorded, IsWithheld: false);
        return new MqttPubRecPacket { PacketIdentifier = id };
    }

    /// <summary>Returns the answer to a PUBREL, if the client gives one.</summary>
    public MqttPacket? Release(ushort id)
    {
        DisagreementException.ThrowUnless(
            _open.Remove(id, out var open)
            && open is { IsWithheld: false, Phase: not Phase.Published },
            $"A PUBREL is unsolicited: {client} got one for #{id}.");
        if (Withheld == Withheld.Nothing)
        {
            return new MqttPubCompPacket { PacketIdentifier = id };
        }

        _open[id] = new(open.Note, Phase.Released, IsWithheld: true);
        return null;
    }

    private sealed record Exchange(Note Note, Phase Phase, bool IsWithheld);
}
