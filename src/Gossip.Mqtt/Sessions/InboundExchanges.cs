using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.InteropServices;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Sessions;

/// <summary>The QoS 2 messages that a client has published and has not yet released.</summary>
internal sealed class InboundExchanges(IEnumerable<(ushort Id, uint Checksum)>? stored = null)
{
    private readonly Dictionary<ushort, uint> _fingerprints =
        stored?.DistinctBy(exchange => exchange.Id).ToDictionary() ?? [];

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
        var name = MemoryMarshal.AsBytes(message.Name.AsSpan());
        var fingerprint = AddToChecksum(AddToChecksum(uint.MaxValue, name), message.Payload.Span);
        var isRepeat = _fingerprints.TryGetValue(id, out var known) && known == fingerprint;
        _fingerprints[id] = fingerprint;
        return !isRepeat;
    }

    public void End(ushort id) => _fingerprints.Remove(id);

    public ImmutableArray<(ushort Id, uint Checksum)> ToStored() =>
        [.. _fingerprints.Select(pair => (pair.Key, pair.Value))];

    /// <summary>CRC-32C, which is fast and has the same result on every node.</summary>
    private static uint AddToChecksum(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
        {
            checksum = BitOperations.Crc32C(checksum, word);
        }

        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
        {
            checksum = BitOperations.Crc32C(checksum, rest);
        }

        return checksum;
    }
}
