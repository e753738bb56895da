using System.Globalization;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>Decides which withdrawn messages are listed, and which a node publishes by itself.
/// </summary>
internal static class WithdrawalRules
{
    /// <summary>
    /// Returns the messages of applications in an entry. Changes of the policy, erasures, snapshots
    /// and checkpoints count because of their place or their author, so a copy would be wrong.
    /// </summary>
    public static IEnumerable<(MessageReference Id, Payload Message)> MessagesIn(
        Entry entry, TopicName topic) =>
        entry is { PayloadCount: 0 } or { Header: { IsPolicy: true } or { Erases: true } }
            ? []
            : from item in entry.PayloadsInPlace.Index()
              where !item.Item.IsErased && !LatestHeaders.IsSnapshot(item.Item)
                  && (topic.IsPublic || item.Item.HeaderOf(Payload.CheckpointHeader) is null)
              select (new MessageReference(entry.Id, item.Index), item.Item);

    /// <summary>
    /// Whether a message may be published again without an operator. An old write of a latest value
    /// may not, because the deletion that replaced it can be forgotten by now. An old deletion
    /// may, because it keeps its version and so removes nothing newer.
    /// </summary>
    /// <param name="message">A message that a fork has withdrawn.</param>
    /// <param name="oldestWrite">The time in Unix milliseconds since which deletions are kept.
    /// </param>
    public static bool IsSafeToRepublish(Payload message, long oldestWrite) =>
        message.HeaderOf(LatestHeaders.Key) is null || LatestHeaders.IsDeletion(message)
        || (long.TryParse(
                message.HeaderOf(LatestHeaders.Version), NumberStyles.None,
                CultureInfo.InvariantCulture, out var version)
            && version / 1000 >= oldestWrite);
}
