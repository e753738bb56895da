namespace Gossip.Mqtt.Sessions;

/// <summary>The messages that a client has been sent and has not finished acknowledging.</summary>
/// <param name="block">The block of packet ids for new messages with QoS 2.</param>
internal sealed class OutboundWindow(int block = 0)
{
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
        Add(message);
        return true;
    }

    /// <summary>Adds a message that has its packet id.</summary>
    public void Add(Outbound message)
    {
        message.Sequence = _sequence++;
        _messages.Add(message.Fields.PacketId, message);
        Bytes += message.Size;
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
        const int ExactlyOnceIds = PacketIds.Blocks * PacketIds.BlockSize;
        var first = 1 + (qos == 2 ? block * PacketIds.BlockSize : ExactlyOnceIds);
        var count = qos == 2 ? PacketIds.BlockSize : ushort.MaxValue - ExactlyOnceIds;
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
