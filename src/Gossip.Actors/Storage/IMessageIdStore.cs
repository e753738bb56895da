namespace Gossip.Actors.Storage;

/// <summary>
/// A store that indexes message ids when it commits entries, whoever wrote them. A record outlasts
/// the deletion of its entry until it expires. Messages at or after the end of their log are never
/// returned. The callers' conditions run while rows are read, so that a flood of messages with one
/// id takes no memory.
/// </summary>
internal interface IMessageIdStore
{
    /// <summary>The most messages returned for one id. Each node adds at most one copy.</summary>
    const int CopiesMax = 16;

    /// <summary>Returns, for each id, the messages that have it and meet a condition.</summary>
    Task<IdentifiedMessage[][]> FindIdsAsync(
        TopicId topic, UInt128[] hashes, Func<IdentifiedMessage, bool> counts,
        CancellationToken stop);

    /// <summary>
    /// Pairs the messages in some slots with the others that have the same id and content, and
    /// meet a condition, which gets the time of the first and the other message.
    /// </summary>
    Task<ILookup<MessageSlot, IdentifiedMessage>> FindCopiesAsync(
        TopicId topic, LogId log, SeqRange slots, Func<long, IdentifiedMessage, bool> counts,
        CancellationToken stop);

    /// <summary>Deletes the records from before a time whose entries retention deleted.</summary>
    Task ExpireIdsAsync(long before, CancellationToken stop);

    /// <summary>Returns when each node was last connected as a cluster member.</summary>
    Task<KeyValuePair<Did, long>[]> ReadMembersAsync(CancellationToken stop);

    /// <summary>Adds or replaces such times.</summary>
    Task WriteMembersAsync(KeyValuePair<Did, long>[] members, CancellationToken stop);

    /// <summary>Deletes the times of these nodes.</summary>
    Task DeleteMembersAsync(Did[] members, CancellationToken stop);

    /// <summary>Returns the authors of all messages whose ids are recorded.</summary>
    Task<HashSet<Did>> ReadIdAuthorsAsync(CancellationToken stop);
}
