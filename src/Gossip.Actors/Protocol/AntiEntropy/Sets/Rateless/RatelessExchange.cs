namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// One side of an exchange of coded cells. The initiator sends as many as the responder asks for;
/// the responder finds the difference, and tells the initiator which part is the initiator's.
/// </summary>
internal sealed class RatelessExchange : Exchange
{
    /// <summary>Enough for about 85 differences; it also tells how many there are.</summary>
    public const int FirstCells = 128;

    /// <summary>Short elements up to which half as many are enough: few differ.</summary>
    private const int SmallSetMax = 4096;

    private const int CellsPerMessage = (MessageBytesMax / CellFormat.BytesMax) - 1;
    private const int HashesPerMessage = (MessageBytesMax / 8) - 1;

    /// <summary>
    /// Enough for 700,000 differences. A side remembers 32 bytes of each, whatever they are.
    /// </summary>
    private const int CellsMax = 1 << 20;

    // Sent by the initiator.
    private const byte Cells = 1;
    private const byte GoOn = 2;

    // Sent by the responder: how many cells it asks for, or hashes of elements it lacks.
    private const byte MoreCells = 3;
    private const byte Lacked = 4;
    private const byte LastLacked = 5;

    private readonly RatelessEncoder _encoder;
    private readonly RatelessDecoder _decoder;
    private readonly double _fullThreshold;
    private readonly Queue<ulong> _lacked = new();
    private bool _isInitiator;
    private int _initiatorElements;
    private int _asked;

    public RatelessExchange(ElementSet own, UInt128 key, double fullThreshold)
        : base(own)
    {
        var hash = new SipHash(key, own.IsShort ? CellFormat.ShortHash : ulong.MaxValue);
        _encoder = new(own, hash);
        _decoder = new(hash);
        _fullThreshold = fullThreshold;
    }

    public override ReconciliationStep Begin()
    {
        _isInitiator = true;
        return WriteCells((ulong)FirstCellsOf(Own.Count));
    }

    protected override ReconciliationStep Take(byte kind, ref MessageReader message) =>
        (kind, _isInitiator) switch
        {
            (Cells, false) when !_decoder.IsComplete => TakeCells(ref message),
            (GoOn, false) when _lacked.Count > 0 => WriteLacked(),
            (MoreCells, true) => WriteCells(message.Varint()),
            (Lacked or LastLacked, true) => TakeLacked(kind, ref message),
            _ => GiveUp(GiveUpReason.Malformed),
        };

    private int FirstCellsOf(int initiatorElements) =>
        Own.IsShort && initiatorElements <= SmallSetMax ? FirstCells / 2 : FirstCells;

    private ReconciliationStep WriteCells(ulong count)
    {
        if (count is 0 or > CellsPerMessage)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        if (_encoder.Count + (int)count > CellsMax)
        {
            return GiveUp(GiveUpReason.LimitExceeded);
        }

        var writer = new MessageWriter(Cells);
        var first = _encoder.Count;
        if (first == 0)
        {
            writer.Varint((ulong)Own.Count);
        }

        CellFormat.Write(writer, _encoder.Next((int)count), first, Own.Count, Own.IsShort);
        return new(writer.Message);
    }

    private ReconciliationStep TakeCells(ref MessageReader message)
    {
        var first = _encoder.Count;
        if (first == 0)
        {
            _initiatorElements = (int)Math.Min(message.Varint(), int.MaxValue);
            _asked = FirstCellsOf(_initiatorElements);
        }

        if (message.Length < _asked * CellFormat.BytesMin(Own.IsShort))
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        var cells = new CodedCell[_asked];
        CellFormat.Read(ref message, cells, first, _initiatorElements, Own.IsShort);
        if (!message.IsWellFormed)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        var own = _encoder.Next(_asked);
        for (var i = 0; i < cells.Length; i++)
        {
            cells[i].Subtract(own[i]);
        }

        _decoder.Add(cells);
        return _decoder.IsComplete ? TakeDifferences() : AskForMore();
    }

    /// <summary>
    /// Differences need 1.36 cells each, or a few more. It asks for as many as the estimate needs
    /// if it is too low by its standard deviation; if they do not suffice, for an eighth more.
    /// </summary>
    private ReconciliationStep AskForMore()
    {
        var received = _decoder.Count;
        var estimate = _decoder.Estimate;
        // A much larger set differs by more than a tenth anyway; and the peer may claim any size.
        var elements = Math.Clamp(_initiatorElements, Own.Count, (1.2 * Own.Count) + FirstCells);
        if (estimate > _fullThreshold * elements)
        {
            return GiveUp(GiveUpReason.ManyDifferences, estimate);
        }

        if ((received - 64) / 3 > estimate)
        {
            return GiveUp(GiveUpReason.Stalled, estimate);
        }

        if (received >= CellsMax)
        {
            return GiveUp(GiveUpReason.LimitExceeded, estimate);
        }

        var needed = ((1.37 + Math.Sqrt(2.0 / received)) * estimate) + 16;
        var missing = needed > received ? needed - received : received / 8;
        _asked = (int)Math.Clamp(missing, 16, CellsPerMessage);
        return new(new MessageWriter(MoreCells).Varint((ulong)_asked).Message);
    }

    private ReconciliationStep TakeDifferences()
    {
        if (!_decoder.IsConsistent)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        foreach (var difference in _decoder.Found)
        {
            if (Own.Contains(difference.Element) != difference.IsHere)
            {
                return GiveUp(GiveUpReason.Malformed);
            }

            if (difference.IsHere)
            {
                OnlyHere.Add(difference.Element);
            }
            else
            {
                OnlyThere.Add(difference.Element);
                _lacked.Enqueue(difference.Sequence.Hash);
            }
        }

        return WriteLacked();
    }

    private ReconciliationStep WriteLacked()
    {
        var isLast = _lacked.Count <= HashesPerMessage;
        var writer = new MessageWriter(isLast ? LastLacked : Lacked);
        for (var i = 0; i < HashesPerMessage && _lacked.TryDequeue(out var hash); i++)
        {
            writer.UInt64(hash);
        }

        return isLast ? Found(writer.Message) : new(writer.Message);
    }

    private ReconciliationStep TakeLacked(byte kind, ref MessageReader message)
    {
        var hashes = new HashSet<ulong>(message.Length / 8);
        while (message.Length > 0)
        {
            hashes.Add(message.UInt64());
        }

        var known = OnlyHere.Count;
        _encoder.Find(hashes, OnlyHere);
        if (OnlyHere.Count != known + hashes.Count)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        return kind == LastLacked ? Found() : new(new MessageWriter(GoOn).Message);
    }
}
