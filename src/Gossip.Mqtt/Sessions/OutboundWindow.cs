namespace Gossip.Mqtt.Sessions;

/// <summary>The messages that a client has been sent and has not finished acknowledging.</summary>
internal sealed class OutboundWindow
{
    /// <summary>QoS 2 has few ids, so that all can be released when a session resumes.</summary>
    public const int ExactlyOnceIds = 32;

    /// <summary>Allows 25,000 messages a second at a round trip of 10 ms.</summary>
    public const int CountMax = 256;

    /// <summary>Bounds what a client costs that does not acknowledge.</summary>
    private const int BytesMax = 1 << 20;

    private readonly Dictionary<ushort, Outbound> _messages = [];
    private readonly List<Outbound> _toRepeat = [];
    private int _limit = CountMax;
    private long _sequence;

    public IReadOnlyCollection<Outbound> Messages => _messages.Values;

    public int Bytes { get; private set; }

    public bool HasRepeats => _toRepeat.Count > 0;

    public IEnumerable<ushort> FreeExactlyOnceIds => Enumerable.Range(1, ExactlyOnceIds)
        .Select(id => (ushort)id).Where(id => !_messages.ContainsKey(id));

    public Outbound? Find(ushort id) => _messages.GetValueOrDefault(id);

    /// <summary>Begins a connection, on which all unfinished messages are repeated.</summary>
    public void Open(int receiveMaximum)
    {
        _limit = Math.Min(receiveMaximum, CountMax);
        _toRepeat.Clear();
        _toRepeat.AddRange(Messages.OrderBy(message => message.Sequence));
    }

    public Outbound? NextRepeat()
    {
        if (_messages.Count - _toRepeat.Count >= _limit)
        {
            return null;
        }

        var next = _toRepeat[0];
        _toRepeat.RemoveAt(0);
        next.Fields = next.Fields with { IsRepeat = true };
        return next;
    }

    /// <summary>Gives a message its packet id, or returns false if it has to wait.</summary>
    public bool TryAdd(Outbound message)
    {
        if (_messages.Count >= _limit || Bytes >= BytesMax
            || FindFreeId(message.Fields.Qos) is not { } id)
        {
            return false;
        }

        message.Fields = message.Fields with { PacketId = id };
        message.Sequence = _sequence++;
        _messages.Add(id, message);
        Bytes += message.Size;
        return true;
    }

    public void Remove(Outbound message)
    {
        if (_messages.Remove(message.Fields.PacketId))
        {
            Bytes -= message.Size;
            _toRepeat.Remove(message);
        }
    }

    private ushort? FindFreeId(int qos)
    {
        var first = qos == 2 ? 1 : ExactlyOnceIds + 1;
        var count = qos == 2 ? ExactlyOnceIds : ushort.MaxValue - ExactlyOnceIds;
        for (var i = 0; i < count; i++)
        {
            var id = (ushort)(first + ((_sequence + i) % count));
            if (!_messages.ContainsKey(id))
            {
                return id;
            }
        }

        return null;
    }
}
