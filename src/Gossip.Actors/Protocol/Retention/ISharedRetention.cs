namespace Gossip.Actors.Protocol;

/// <summary>What <see cref="Retention"/> knows about the other seats of a shared store.</summary>
internal interface ISharedRetention
{
    /// <summary>Whether a key is that of a present or former seat.</summary>
    bool IsSeat(Did key);

    /// <summary>Whether the limits of all seats delete entries, even if this node has none.
    /// </summary>
    bool IsBounded(TopicId topic);

    /// <summary>
    /// Returns the limits at the topic's last measurement, and whether another seat held entries
    /// that this node has released.
    /// </summary>
    (SharedLimits Limits, bool IsHeld) FindMeasured(TopicId topic);

    /// <summary>Whether this node should delete a few entries now, or leave them to another.
    /// </summary>
    bool HasTurn(TopicId topic);
}
