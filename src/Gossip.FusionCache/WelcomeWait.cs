namespace Gossip.FusionCache;

/// <summary>
/// Holds what a new cache cannot judge without a <see cref="Welcome"/>: the batches and the gaps
/// that may be older than the cache itself.
/// </summary>
internal sealed class WelcomeWait
{
    /// <summary>A cache holds no more notifications than its sender would queue.</summary>
    private const int HeldMax = NotificationSender.WaitingMax;

    private readonly List<(string Node, NotificationBatch Batch)> _held = [];
    private readonly HashSet<string> _heardNodes = [];
    private readonly Dictionary<string, TimeSpan> _withOtherCachesSince = [];

    /// <summary>Whether a welcome can still come from each sender that was heard.</summary>
    private readonly Dictionary<string, bool> _mayAnswer = [];
    private int _heldNotifications;

    /// <summary>Whether the node has reported a gap that no welcome has explained.</summary>
    public bool HasGap { get; set; }

    public bool HoldsAny => _held.Count > 0;

    public bool IsFull => _heldNotifications > HeldMax;

    public bool HasHeard(string sender) => _mayAnswer.ContainsKey(sender);

    public void NoteHeard(string node, NotificationBatch batch, bool isAnswer)
    {
        _heardNodes.Add(node);
        _mayAnswer[batch.Sender] = _mayAnswer.GetValueOrDefault(batch.Sender, true)
            && !isAnswer && batch is { Age: not null, IsLeaving: false };
    }

    /// <summary>A node whose heartbeats all belong to other caches will send no welcome.</summary>
    public void NoteOtherCache(string node, TimeSpan now)
    {
        _withOtherCachesSince.TryAdd(node, now);
        if (now - _withOtherCachesSince[node] > NotificationReceiver.HeartbeatInterval)
        {
            _heardNodes.Add(node);
        }
    }

    public bool ExpectsAnswer(IEnumerable<string> connectedNodes) =>
        _mayAnswer.ContainsValue(true) || !_heardNodes.IsSupersetOf(connectedNodes);

    public void Hold(string node, NotificationBatch batch)
    {
        _held.Add((node, batch));
        _heldNotifications += batch.Notifications.Count;
    }

    /// <summary>Removes and returns the batches of some senders, each sender's in their order.
    /// </summary>
    public List<(string Node, NotificationBatch Batch)> Release(Func<string, bool> isReleased)
    {
        var released = _held.Where(held => isReleased(held.Batch.Sender))
            .GroupBy(held => held.Batch.Sender)
            .SelectMany(sender => sender.OrderBy(held => held.Batch.Before)).ToList();
        _held.RemoveAll(held => isReleased(held.Batch.Sender));
        _heldNotifications -= released.Sum(held => held.Batch.Notifications.Count);
        return released;
    }
}
