using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;

namespace Gossip.Mqtt.Messages;

/// <summary>The id of a stored message, by which a listener can read it again.</summary>
internal readonly record struct StoredMessageId(EntryId Entry, int Index)
{
    /// <summary>Returns null if the text is not the id of a message.</summary>
    public static StoredMessageId? Parse(string text) => text.Split(':') is [var first, var second]
        && EntryId.TryParse(first, out var entry)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? new(entry, index)
            : null;

    /// <summary>
    /// Returns the messages of its entry, or none if the node does not have it in this topic. An id
    /// can come from another node, and must not reveal the messages of other topics.
    /// </summary>
    public async Task<Payload?[]> ReadEntryAsync(
        GossipNode node, string topic, CancellationToken stop)
    {
        var found = await NodeStore.FindEntryAsync(node, Entry, stop).ConfigureAwait(false);
        return found is not null && found.Header.Topic == NodeStore.FindTopic(node, topic)
            ? NodeStore.ListMessages(found)
            : [];
    }
}
