using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Erasures;
using Gossip.Actors.Features.Finding;

namespace Gossip.Actors;

/// <summary>The calls that erase messages, here and at every node that receives the erasure.
/// </summary>
public sealed partial class GossipNode
{
    internal ErasuresFeature Erasing => _features.Erasing;

    internal MessageFinder Finder => _features.Finder;

    /// <summary>
    /// Erases the messages with a partition key in a topic, with their dead letters and those that
    /// are delayed or wait in an outbox. All other messages keep their places. A node can erase
    /// only what it has published, or what an instance with the same shared database has.
    /// </summary>
    /// <param name="topic">A topic that this node has joined.</param>
    /// <param name="partitionKey">The key, exactly as it was published.</param>
    /// <param name="force">
    /// Erases messages with the header <c>gossip-key</c>, unless this node keeps latest values for
    /// the topic. If another node does, their keys can return to older values there.
    /// </param>
    /// <param name="cancellationToken">Cancels the work. Repeat the call to finish it.</param>
    /// <exception cref="GossipException">
    /// erase-incomplete: it has erased all that it could, and lists the rest; topic-unknown,
    /// topic-in-memory, not-caught-up, write-refused, store-…, stopped.
    /// </exception>
    public async Task<KeyErasure> EraseAsync(
        string topic, string partitionKey, bool force = false,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(partitionKey);
        var joined = JoinedTopic(topic);
        await WaitUntilAnswersAsync(joined.Name, cancellationToken).ConfigureAwait(false);
        return await Erasing.EraseKeyAsync(joined, partitionKey, force, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Erases one message, and leaves the others of its entry in their places. Does nothing if it
    /// is already erased.
    /// </summary>
    /// <param name="id">The <c>Id</c> of a message, or of a receipt without a due time.</param>
    /// <param name="force">Erases a message with the header <c>gossip-key</c> too.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="GossipException">
    /// entry-invalid, entry-unknown, erase-refused, topic-unknown, write-refused, store-…, stopped.
    /// </exception>
    public async Task EraseAsync(
        string id, bool force = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(id);
        var (entry, index) = MessageReference.Parse(id) ?? throw new GossipException(
            GossipErrorCodes.EntryInvalid,
            $"'{id}' is not the id of a message. That is the 64 hexadecimal digits of its entry, "
            + "a colon and an index. The receipt of a delayed message has another kind of id, so "
            + "erase that message by its partition key.");
        await Erasing.EraseAsync(entry, index, force, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Erases the message of an entry. Allowed for the entry's author and the topic's owner. The
    /// entry itself stays. Does nothing if it is already erased.
    /// </summary>
    /// <exception cref="GossipException">
    /// force-required: it has several messages; entry-unknown, erase-refused, topic-unknown,
    /// write-refused, store-…, stopped.
    /// </exception>
    [OverloadResolutionPriority(1)] // Otherwise default would be ambiguous as an argument.
    public Task EraseAsync(EntryId id, CancellationToken stop = default) =>
        EraseAsync(id, force: false, stop);

    /// <inheritdoc cref="EraseAsync(EntryId, CancellationToken)"/>
    /// <param name="id">The entry.</param>
    /// <param name="force">
    /// Erases all messages of an entry that has several, and those with the header
    /// <c>gossip-key</c>.
    /// </param>
    /// <param name="stop">Cancels the wait.</param>
    public Task EraseAsync(EntryId id, bool force, CancellationToken stop = default) =>
        Erasing.EraseAsync(id, index: null, force, stop);
}
