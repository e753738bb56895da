namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Bloom;

/// <summary>
/// One side of an exchange of Bloom filters. A large set takes several: each covers the elements
/// from where the last one ended through an element that its message names.
/// </summary>
internal sealed class BloomExchange(ElementSet own, UInt128 key, double rate) : Exchange(own)
{
    private const byte Filter = 1;
    private const byte Next = 2;

    /// <summary>Of a message with a filter: its kind, the last element and the hashes.</summary>
    private const int HeaderBytes = 1 + 16 + 1;

    private static readonly UInt128 Last = UInt128.MaxValue;

    private readonly int _elementsMax =
        (int)((MessageBytesMax - HeaderBytes) * 8 / BloomFilter.BitsPerElement(rate));

    private bool _isInitiator;

    /// <summary>How many own elements the filters sent cover.</summary>
    private int _sent;
    private bool _isAllSent;

    /// <summary>How many own elements were looked up in the filters received.</summary>
    private int _compared;
    private bool _isAllReceived;
    private bool _isOtherEmpty;

    public override ReconciliationStep Begin()
    {
        _isInitiator = true;
        return new(WriteFilter());
    }

    protected override ReconciliationStep Take(byte kind, ref MessageReader message)
    {
        var isTaken = kind switch
        {
            Filter => !_isAllReceived && TakeFilter(ref message),
            Next => !_isAllSent,
            _ => false,
        };
        if (!isTaken)
        {
            return GiveUp(GiveUpReason.Malformed);
        }

        var answer = !_isAllSent ? WriteFilter()
            : !_isAllReceived ? new MessageWriter(Next).Message
            : default;
        return _isAllSent && _isAllReceived ? Found(answer) : new(answer);
    }

    private ReadOnlyMemory<byte> WriteFilter()
    {
        // To a side without elements no filter says anything: it has nothing to show.
        var count = _isOtherEmpty ? 0 : Math.Min(Own.Count - _sent, _elementsMax);
        var elements = Own.Elements.Slice(_sent, count);
        _sent += count;
        _isAllSent = _isOtherEmpty || _sent == Own.Count;
        var filter = BloomFilter.Of(elements, rate, SaltOf(_isInitiator));
        return new MessageWriter(Filter)
            .UInt128(_isAllSent ? Last : elements[^1])
            .Byte((byte)filter.Hashes)
            .Bytes(filter.Bits)
            .Message;
    }

    private bool TakeFilter(ref MessageReader message)
    {
        var through = message.UInt128();
        var hashes = message.Byte();
        var bits = message.Bytes(message.Length).ToArray();
        var filter = new BloomFilter(bits, hashes, SaltOf(!_isInitiator));
        if (hashes is 0 or > BloomFilter.HashesMax || filter.IsOverfull)
        {
            return false;
        }

        _isAllReceived = through == Last;
        _isOtherEmpty = _isAllReceived && _compared == 0 && bits.Length == 0;
        var elements = Own.Elements;
        for (; _compared < elements.Length && elements[_compared] <= through; _compared++)
        {
            if (!filter.Contains(elements[_compared]))
            {
                OnlyHere.Add(elements[_compared]);
            }
        }

        return true;
    }

    /// <summary>The two directions have nothing in common that could fail in both.</summary>
    private SipHash SaltOf(bool isInitiator) => new(isInitiator ? key : ~key);
}
