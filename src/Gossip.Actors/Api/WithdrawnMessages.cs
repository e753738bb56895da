using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Withdrawals;

namespace Gossip.Actors;

/// <summary>
/// The acknowledged messages that a fork, a revocation or a take-over has withdrawn, and that this
/// node still holds. The node is degraded until each has been published again or discarded.
/// </summary>
public sealed class WithdrawnMessages
{
    private readonly GossipNode _node;
    private readonly NodeWithdrawals _withdrawals;

    internal WithdrawnMessages(GossipNode node, NodeWithdrawals withdrawals)
    {
        _node = node;
        _withdrawals = withdrawals;
    }

    /// <summary>Counts the messages by topic, author and cause.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<IReadOnlyList<Withdrawal>> ListAsync(
        CancellationToken cancellationToken = default) =>
        await _withdrawals.ListAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Reads the messages of a topic, for example to export them. Those that a node published in
    /// one run are in order.
    /// </summary>
    /// <param name="topic">A topic that this node has joined.</param>
    /// <param name="author">The DID of one author; null for all.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="ArgumentException">The author is not a DID.</exception>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async IAsyncEnumerable<WithdrawnMessage> ReadAsync(
        string topic, string? author = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (var after = ""; after is not null;)
        {
            (var messages, after) =
                await ReadPageAsync(topic, author, after, cancellationToken).ConfigureAwait(false);
            foreach (var message in messages)
            {
                yield return message;
            }
        }
    }

    /// <summary>
    /// Publishes the messages of a topic again, with this node as their author. A copy keeps the
    /// headers and the idempotency key of its original. A message that already has a copy is left
    /// out, so the call can be repeated, also on another node.
    /// </summary>
    /// <param name="topic">A topic to which this node may write.</param>
    /// <param name="author">The DID of one author; null for all.</param>
    /// <param name="cancellationToken">Interrupts the call.</param>
    /// <returns>The number of messages that were published.</returns>
    /// <exception cref="ArgumentException">The author is not a DID.</exception>
    /// <exception cref="GossipException">topic-unknown, write-refused, store-…, stopped.
    /// </exception>
    public Task<long> RepublishAsync(
        string topic, string? author = null, CancellationToken cancellationToken = default)
    {
        var did = ParseAuthor(author);
        return _withdrawals.UseAsync(
            NameOf(topic), list => list.RepublishAsync(did, cancellationToken), cancellationToken);
    }

    /// <summary>
    /// Removes the messages of a topic from this node's list for good. Other nodes keep theirs.
    /// </summary>
    /// <param name="topic">A topic that this node has joined.</param>
    /// <param name="author">The DID of one author; null for all.</param>
    /// <param name="cancellationToken">Interrupts the call.</param>
    /// <returns>The number of messages that were discarded.</returns>
    /// <exception cref="ArgumentException">The author is not a DID.</exception>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public Task<long> DiscardAsync(
        string topic, string? author = null, CancellationToken cancellationToken = default)
    {
        var did = ParseAuthor(author);
        return _withdrawals.UseAsync(
            NameOf(topic), list => list.DiscardAsync(did, cancellationToken), cancellationToken);
    }

    /// <summary>Reads a page, and returns where to continue; null at the end.</summary>
    internal Task<(List<WithdrawnMessage> Messages, string? Next)> ReadPageAsync(
        string topic, string? author, string after, CancellationToken stop)
    {
        var did = ParseAuthor(author);
        return _withdrawals.UseAsync(
            NameOf(topic), list => list.ReadPageAsync(did, after, stop), stop,
            isComplete: after.Length == 0);
    }

    private static Did? ParseAuthor(string? author) => author is null ? null
        : PastedText.TryParseDid(author, out var did, out var reason) ? did
        : throw new ArgumentException($"The author is not a valid DID. {reason}", nameof(author));

    private TopicName NameOf(string topic) => _node.Resolve(topic).Name;
}
