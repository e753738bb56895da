namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Chooses the size of one loop's next batch. Halving it after each failure finds a message at
/// fault, and also a size that the handler can cope with. During an outage it stays at one, so the
/// search is not repeated. Not thread-safe.
/// </summary>
internal sealed class BatchSizer
{
    /// <summary>
    /// The successes after which a failure without a message at fault is forgotten. It exceeds the
    /// steps of the longest search, which growing would prolong.
    /// </summary>
    private const int Patience = 16;

    private int _successesNeeded;

    public int Size { get; private set; } = ConsumerGroupOptions.BatchSizeLimit;

    /// <param name="count">The messages that the handler got.</param>
    /// <param name="hasPassed">Whether it has handled them.</param>
    public void Note(int count, bool hasPassed) =>
        (Size, _successesNeeded) = (hasPassed, count) switch
        {
            (false, > 1) => ((count + 1) / 2, Patience),
            (false, _) => (Size, 0),
            _ when _successesNeeded > 0 => (Size, _successesNeeded - 1),
            _ => (Math.Min(2 * Size, ConsumerGroupOptions.BatchSizeLimit), 0),
        };
}
