namespace Gossip.Actors;

/// <summary>Why messages were withdrawn.</summary>
public enum WithdrawalCause
{
    /// <summary>
    /// Their author signed two histories, for example after a snapshot with memory was restored.
    /// </summary>
    Fork,

    /// <summary>
    /// Their author was revoked or replaced, and the topic's owner had not received them.
    /// </summary>
    Revocation,
}
