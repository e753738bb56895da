namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>
/// What one side of an exchange is in every method: it keeps the limits, and when it gives up it
/// tells the other side why.
/// </summary>
internal abstract class Exchange(ElementSet own) : IReconciliation
{
    /// <summary>
    /// Half of the smallest limit that a node may set for its frames: there is room for what
    /// carries the message, and other messages need not wait long behind it.
    /// </summary>
    public const int MessageBytesMax = 512 * 1024;

    /// <summary>
    /// Messages taken in one exchange. Honest sides need about ten, and one more for each half a
    /// mebibyte.
    /// </summary>
    public const int MessagesMax = 256;

    /// <summary>The first byte of the message by which a side gives up, in every method.</summary>
    private const byte GaveUp = 0;

    private int _taken;
    private bool _isOver;

    protected ElementSet Own => own;

    /// <summary>Own elements that the other side lacks, as far as is known.</summary>
    protected List<UInt128> OnlyHere { get; } = [];

    /// <summary>Elements that the other side alone has, where the method tells them.</summary>
    protected List<UInt128> OnlyThere { get; } = [];

    public abstract ReconciliationStep Begin();

    public ReconciliationStep Take(ReadOnlySpan<byte> message)
    {
        if (_isOver)
        {
            return default;
        }

        var step = ++_taken > MessagesMax || message.Length > MessageBytesMax
            ? GiveUp(GiveUpReason.LimitExceeded)
            : Read(message);
        _isOver = step.Outcome is not null;
        return step;
    }

    /// <summary>
    /// Answers a message, whose first byte says what kind it is: never 0. If the message turns out
    /// to be malformed, the answer is not sent.
    /// </summary>
    protected abstract ReconciliationStep Take(byte kind, ref MessageReader message);

    protected ReconciliationStep Found(ReadOnlyMemory<byte> message = default) =>
        new(message, new ReconciliationOutcome.Found(OnlyHere) { OnlyThere = OnlyThere });

    protected static ReconciliationStep GiveUp(GiveUpReason reason, long estimate = 0) => new(
        new MessageWriter(GaveUp).Byte((byte)reason).Varint((ulong)estimate).Message,
        new ReconciliationOutcome.TooDifferent(estimate, reason));

    private ReconciliationStep Read(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message);
        var kind = reader.Byte();
        var step = kind == GaveUp ? OtherGaveUp(ref reader) : Take(kind, ref reader);

        // Told the same elements again and again, the list would grow without end.
        var isPlausible = reader.IsWellFormed && OnlyHere.Count <= own.Count;
        return isPlausible || step.Outcome is ReconciliationOutcome.TooDifferent
            ? step
            : GiveUp(GiveUpReason.Malformed);
    }

    private static ReconciliationStep OtherGaveUp(ref MessageReader message)
    {
        var reason = (GiveUpReason)message.Byte();
        var estimate = message.Varint();
        return reason is >= GiveUpReason.ManyDifferences and <= GiveUpReason.Malformed
            && estimate <= long.MaxValue
            ? new(default, new ReconciliationOutcome.TooDifferent((long)estimate, reason))
            : GiveUp(GiveUpReason.Malformed);
    }
}
