using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Sessions;

/// <summary>The QoS 2 messages that a client has published and has not yet released.</summary>
internal sealed class InboundExchanges
{
    private readonly Dictionary<ushort, int> _fingerprints = [];

    public int Count => _fingerprints.Count;

    /// <summary>
    /// Returns false for a repeat. Other content under a known id is a new message: the client has
    /// lost its state or has released the id elsewhere, and ignoring the message would lose it.
    /// </summary>
    /// <exception cref="MqttRefusalException">The client has too many exchanges.</exception>
    public bool TryBegin(ushort id, ClientMessage message, int countMax)
    {
        MqttRefusalException.ThrowIf(
            Count >= countMax && !_fingerprints.ContainsKey(id),
            Reason.ReceiveMaximumExceeded, "It has too many unfinished messages with QoS 2.");
        var hash = new HashCode();
        hash.Add(message.Name);
        hash.AddBytes(message.Payload.Span);
        var fingerprint = hash.ToHashCode();
        var isRepeat = _fingerprints.TryGetValue(id, out var known) && known == fingerprint;
        _fingerprints[id] = fingerprint;
        return !isRepeat;
    }

    public void End(ushort id) => _fingerprints.Remove(id);
}
