using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>A session with its offline queue. Other threads read only the queue.</summary>
internal sealed class AbsentSession(SessionRecord record, OfflineQueue queue, TopicPlace place)
{
    private readonly TopicPlace _first = place;
    private bool _isInTree;

    public SessionRecord Record => record;

    public OfflineQueue Queue { get; set; } = queue;

    /// <summary>The end of the queue in this node's order.</summary>
    public TopicPlace Place { get; set; } = place;

    /// <summary>The last state of the queue that need not be written.</summary>
    public OfflineQueue? Saved { get; set; }

    public Task LastSave { get; set; } = Task.CompletedTask;

    /// <summary>Whether the stored queue lacks more than this one.</summary>
    public bool BeatsStored { get; set; }

    public bool IsChanged => !ReferenceEquals(Queue, Saved);

    /// <summary>Whether a change must be saved now. A full queue causes no further passes.
    /// </summary>
    public bool IsUrgent => Queue.IsFull || BeatsStored;

    /// <summary>The first end of the queue, until this node's cursors include it.</summary>
    public ResolvedStart? AdoptedEnd { get; set; } = place.Stored;

    /// <summary>A queue rests while its client is connected, which soon makes it useless.</summary>
    public bool IsCollecting => record.DisconnectedAt is not null && !Queue.IsFull;

    /// <summary>A queue that began on another node can cover messages after its place.</summary>
    public bool Covers(PlacedMessage message) => _first.Stored?.Covers(message.After.Last!) == true;

    public void Join(FilterTree<AbsentSession> tree)
    {
        foreach (var filter in _isInTree ? [] : OfflineQueue.FiltersOf(record))
        {
            tree.Add(filter, this);
        }

        _isInTree = true;
    }

    public void Leave(FilterTree<AbsentSession> tree)
    {
        foreach (var filter in _isInTree ? OfflineQueue.FiltersOf(record) : [])
        {
            tree.Remove(filter, this);
        }

        _isInTree = false;
    }
}
