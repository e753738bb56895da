namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The last messages that a worker handled. When a partition ends, they show how many the other
/// side handled too. After a fork, they show which of the withdrawn messages it had.
/// </summary>
internal sealed class RecentMessages
{
    /// <summary>Takes less than a megabyte.</summary>
    private const int CountMax = 16 * 1024;

    private readonly Queue<(LogKey Log, MessageSlot Slot, int Bucket, TimeSpan At)> _messages = [];

    public void Add(LogKey log, MessageSlot slot, int bucket, TimeSpan now)
    {
        if (_messages.Count == CountMax)
        {
            _messages.Dequeue();
        }

        _messages.Enqueue((log, slot, bucket, now));
    }

    public bool Contains(LogKey log, MessageSlot slot) =>
        _messages.Any(message => message.Slot == slot && message.Log == log);

    /// <summary>Counts those since a time that another worker has in its own buckets.</summary>
    public int CountIn(GroupStatus other, TimeSpan since) => _messages.Count(message =>
        message.At > since && Buckets.Has(other.Granted, message.Bucket)
        && other.State.Progress.Contains(message.Log, message.Slot, Buckets.Bit(message.Bucket)));
}
