using System.Globalization;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Derives the ids of a batch's messages from the id of the call, and compares a call with the
/// batch that had its id before. Nodes of all releases must write the same headers for a batch, so
/// its length is not stored. It is inferred from the neighboring ids.
/// </summary>
internal sealed class BatchIds(MessageIdIndex index)
{
    private const string PartlyRepeated =
        "This message id had already published some of these messages, so only the others were "
        + "written. If all of them are new messages, use a new message id.";

    public static string IdAt(string id, int index) => index == 0 ? id : $"{id}#{index}";

    public static GossipException Conflict(Receipt earlier, string use, string advice) => new(
        "message-id-conflict",
        $"This message id was already used {use}, in message "
        + $"{MessageOrigin.IdOf(earlier.Entry, earlier.Index)}. Nothing was published. {advice}");

    /// <summary>
    /// Refuses a call of which a message would be taken for another one. Returns a warning if the
    /// call loses nothing but is no exact repetition, and otherwise null.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="id">The id of the call.</param>
    /// <param name="known">For each message, the receipt of the one that it repeats.</param>
    /// <param name="isOneEntry">Whether the messages are stored together or not at all.</param>
    /// <param name="stop">Ends the lookups.</param>
    /// <exception cref="GossipException">message-id-conflict, store-….</exception>
    public async Task<string?> CompareAsync(
        TopicRef topic, string id, Receipt?[] known, bool isOneEntry, CancellationToken stop)
    {
        var repeated = known.OfType<Receipt>().ToArray();
        if (repeated.Length == 0)
        {
            return null;
        }

        if (known[0] is not { } first)
        {
            return isOneEntry
                ? throw Conflict(
                    repeated[0], "with a suffix such as #1",
                    "The messages of a batch get such ids. Use another message id.")
                : PartlyRepeated;
        }

        var asPart = await CompareWithPartAsync(topic, id, first, stop).ConfigureAwait(false);
        if (repeated.Length < known.Length)
        {
            return PartlyRepeated;
        }

        var next = await FindAsync(topic, IdAt(id, known.Length), stop).ConfigureAwait(false);
        return next.Length == 0
            ? asPart
            : "This message id was already used for a longer batch that begins with the same "
                + "messages. Nothing was written. If these are new messages, use a new message id.";
    }

    /// <summary>Handles a caller's id, such as <c>a#2</c>, that a batch could have derived.
    /// </summary>
    private async Task<string?> CompareWithPartAsync(
        TopicRef topic, string id, Receipt found, CancellationToken stop)
    {
        var at = id.LastIndexOf('#');
        if (at < 1
            || !int.TryParse(
                id.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var place)
            || IdAt(id[..at], place) != id)
        {
            return null;
        }

        var firsts = await FindAsync(topic, id[..at], stop).ConfigureAwait(false);
        if (firsts.Length == 0)
        {
            return null;
        }

        // Only a batch writes ID and ID#1 side by side: separate calls with these ids take turns.
        var seconds = await FindAsync(topic, IdAt(id[..at], 1), stop).ConfigureAwait(false);
        return firsts.Any(m => Precedes(m, place)) && seconds.Any(m => Precedes(m, place - 1))
            ? throw Conflict(
                found, "by a batch",
                "The messages of a batch get the ids ID, ID#1, ID#2 and so on. Repeat the whole "
                + "batch, or use another message id.")
            : "A message with this id and content is already stored, so nothing was written. It "
                + "may be part of a batch, whose messages get the ids ID, ID#1, ID#2 and so on. "
                + "Avoid message ids that consist of another id, # and a number.";

        bool Precedes(IdentifiedMessage message, int distance) =>
            message.Receipt.Entry == found.Entry && message.Receipt.Index + distance == found.Index;
    }

    private async Task<IdentifiedMessage[]> FindAsync(
        TopicRef topic, string id, CancellationToken stop) =>
        (await index
            .FindAsync(topic, [IdentifiedMessage.HashOf(topic.Id, id)], ignoresWindow: false, stop)
            .ConfigureAwait(false))[0];
}
