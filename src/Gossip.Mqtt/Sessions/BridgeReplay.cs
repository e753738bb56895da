using Gossip.Mqtt.Messages;

namespace Gossip.Mqtt.Sessions;

/// <summary>Tells which messages of a bridge may be copies of its retained messages.</summary>
/// <remarks>
/// After each connect, Mosquitto sends its queue and then all of its retained messages. Nothing
/// marks such a copy, but it is either the first message of its name or repeats the previous one.
/// Nothing marks the end either, so it is inferred from the intervals in which no copy arrives.
/// </remarks>
internal sealed class BridgeReplay
{
    /// <summary>A bridge that always has messages must not wait long for its own.</summary>
    public const int HoldIntervals = 5;

    /// <summary>Allows for a queue that precedes the copies, and for a link that stalls.</summary>
    public const int PatienceIntervals = 30;

    /// <summary>Bounds the memory of a connection. It holds some 300,000 ordinary names.</summary>
    private const int NameCharsMax = 16 << 20;

    /// <summary>What an entry takes besides its name, in characters.</summary>
    private const int EntryChars = 24;

    /// <summary>A hash of the last payload of each name that the bridge has retained.</summary>
    private readonly Dictionary<string, int> _payloads = [];

    private int _nameChars;
    private int _interval = 1;
    private int _lastNewName;
    private int? _lastPacket;

    public bool IsOver { get; private set; }

    /// <summary>Whether the link has worked since the end, which a cut can also cause.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the listener's retained messages wait, so that the bridge goes first.
    /// </summary>
    public bool HoldsRetained => !IsOver && _interval <= HoldIntervals;

    public void NoteAnyPacket() => IsComplete = IsOver;

    public void NoteSubscribeOrPublish() => _lastPacket = _interval;

    /// <summary>Notes a retained message before the end, and returns whether it may be a copy.
    /// </summary>
    public bool NoteRetained(ClientMessage message)
    {
        var hash = HashOf(message.Payload);
        var isFirst = !_payloads.TryGetValue(message.Name, out var previous);
        _payloads[message.Name] = hash;
        if (isFirst)
        {
            _lastNewName = _interval;
            _nameChars += message.Name.Length + EntryChars;
            IsOver |= _nameChars > NameCharsMax;
        }

        return isFirst || hash == previous;
    }

    /// <param name="isBusy">Whether the listener is working on packets of the bridge.</param>
    public void EndInterval(bool isBusy)
    {
        // A listener that does not read cannot tell whether the bridge is silent.
        if (IsOver || (isBusy && _lastPacket != _interval))
        {
            return;
        }

        // The longer the packets have taken, the slower the link and the longer its stalls.
        var isSilent = _interval >= 2 * _lastPacket;
        IsOver = isSilent || _interval - _lastNewName >= PatienceIntervals;
        _interval++;
    }

    public bool Includes(string name) => _payloads.ContainsKey(name);

    /// <summary>Whether the bridge has shown that it has a value.</summary>
    public bool Includes(Publication value) =>
        _payloads.TryGetValue(value.Name, out var hash) && hash == HashOf(value.Payload);

    private static int HashOf(ReadOnlyMemory<byte> payload)
    {
        var hash = default(HashCode);
        hash.AddBytes(payload.Span);
        return hash.ToHashCode();
    }
}
