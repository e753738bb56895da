using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Finds messages by their message ids, and decides which of them count: those within the window,
/// and in a public topic only those of cluster members. So a stranger cannot suppress a message.
/// </summary>
internal sealed class MessageIdIndex(
    NodeContext node, StoreAccess storage, NodeOutputs outputs, CarriedTopics topics)
{
    /// <summary>Null for a custom store, in which no id is found.</summary>
    public IMessageIdStore? Store { get; } = storage.Store as IMessageIdStore;

    /// <summary>Returns a finder for one reader.</summary>
    public CopyFinder CopiesIn(TopicId topic) => new(this, storage, outputs.Watermarks, topic);

    /// <summary>
    /// Returns, for each id, the messages that a publish would repeat. It works while the node
    /// shuts down, because handlers still publish then.
    /// </summary>
    /// <exception cref="GossipException">store-….</exception>
    public async Task<IdentifiedMessage[][]> FindAsync(
        TopicRef topic, UInt128[] hashes, CancellationToken stop)
    {
        var now = node.Now.UnixMilliseconds;
        try
        {
            var found = Store is null
                ? Array.ConvertAll(hashes, _ => Array.Empty<IdentifiedMessage>())
                : await Store.FindIdsAsync(topic.Id, hashes, m => Counts(topic.Name, now, m), stop)
                    .ConfigureAwait(false);
            await AddPositionsAsync(found, stop).ConfigureAwait(false);
            return found;
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }
    }

    /// <summary>Returns the copies of the messages in some slots, also deleted ones.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<ILookup<MessageSlot, IdentifiedMessage>> FindCopiesAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop)
    {
        var name = topics.NameOf(topic);
        return storage.AskAsync(_ => Store!.FindCopiesAsync(
            topic, log, slots, (time, copy) => Counts(name, time, copy), stop));
    }

    /// <summary>Whether an entry may have a message id that counts.</summary>
    public bool MayHaveIds(TopicId topic, Entry entry) => Store is not null
        && IdentifiedMessage.MayBeIn(entry)
        && Counts(topics.NameOf(topic), entry.Header.Log.Author, entry.Header.Time);

    /// <summary>An entry that arrived before its predecessors got its position later.</summary>
    private async Task AddPositionsAsync(IdentifiedMessage[][] found, CancellationToken stop)
    {
        StoredEntry? last = null;
        foreach (var messages in found)
        {
            for (var i = 0; i < messages.Length; i++)
            {
                if (messages[i].Receipt is { Position: 0, Entry: var id } receipt)
                {
                    last = last?.Id == id ? last : (await storage.Store.LocateAsync(id, id, 1, stop)
                        .ConfigureAwait(false)).FirstOrDefault();
                    messages[i] = messages[i] with
                    {
                        Receipt = receipt with { Position = last?.Position ?? 0 },
                    };
                }
            }
        }
    }

    private bool Counts(TopicName topic, long time, IdentifiedMessage other) =>
        node.Options.Retention.AreInOneIdWindow(time, other.Time)
        && Counts(topic, other.Receipt.Dot.Log.Author, other.Time);

    /// <summary>In a topic with an owner, only the entries of writers are stored.</summary>
    private bool Counts(TopicName topic, Did author, long time) => !topic.IsPublic
        || author == node.Self.Did || outputs.Facts.Members.Includes(author, time)
        || node.Options.Members.Contains(author);
}
