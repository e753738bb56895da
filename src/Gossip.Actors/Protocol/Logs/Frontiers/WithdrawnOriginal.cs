namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>The place at which this node has stored the original of a copy.</summary>
/// <param name="Log">Its log.</param>
/// <param name="Slot">Its place in that log.</param>
/// <param name="IsUnique">
/// False if the log may have forked. Progress that another node has made in this slot can then
/// stand for another message, and does not show that the original was handled.
/// </param>
internal sealed record WithdrawnOriginal(LogKey Log, MessageSlot Slot, bool IsUnique);
