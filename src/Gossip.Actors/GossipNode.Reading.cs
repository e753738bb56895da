using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors;

/// <summary>Operations that read a topic.</summary>
public sealed partial class GossipNode
{
    /// <summary>Most bytes of one page read for a user; its first entry may be larger.</summary>
    private const int PageBytes = 1024 * 1024;

    /// <summary>
    /// Reads a page of a topic after a position, in this node's order of delivery. If retention
    /// removed entries in between, <see cref="DeliveredEntry.Missed"/> says how many.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, position-ahead, store-…, stopped.
    /// </exception>
    public async Task<ImmutableArray<DeliveredEntry>> ReadAsync(
        TopicName topic, long after, int entriesMax, CancellationToken stop)
    {
        var id = IdOf(topic);
        await CheckAsync(topic, after, stop).ConfigureAwait(false);
        return await _node.Storage
            .AskAsync(store => store.ReadDeliveredAsync(id, after, entriesMax, PageBytes, stop))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Returns all entries after a position, then new ones as they arrive: each once, in causal
    /// order. Retention does not wait for a slow reader: <see cref="DeliveredEntry.Missed"/> says
    /// how many entries it removed before they were read.
    /// </summary>
    /// <exception cref="GossipException">
    /// topic-unknown, position-ahead, store-…; stopped, when the node stops.
    /// </exception>
    public async IAsyncEnumerable<DeliveredEntry> SubscribeAsync(
        TopicName topic, long after, [EnumeratorCancellation] CancellationToken stop)
    {
        var id = IdOf(topic);
        await CheckAsync(topic, after, stop).ConfigureAwait(false);
        while (true)
        {
            // Positions of entries that a closed log lost stay empty: new entries have later ones.
            var newest = _node.Outputs.Watermarks.Of(id);
            var page = newest > after
                ? await ReadAsync(topic, after, 1024, stop).ConfigureAwait(false)
                : [];
            foreach (var delivered in page)
            {
                yield return delivered;
                after = delivered.Position;
            }

            if (page.IsEmpty)
            {
                await _node.Outputs.Watermarks
                    .WaitBeyondAsync(id, Math.Max(after, newest), stop)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Refuses a position that this store has not reached, or has lost in a restore. Reading on
    /// from there would skip entries.
    /// </summary>
    internal async Task CheckAsync(TopicName topic, long position, CancellationToken stop)
    {
        var id = IdOf(topic);
        if (_node.Outputs.Watermarks.LastBeforeLoss(id, position) is { } valid)
        {
            throw new GossipException(
                "position-ahead",
                $"Position {position} in '{topic}' is not valid: this node's store was restored or "
                + $"lost recent writes. Resume after position {valid}, or after 0 if the store was "
                + "restored more than once since you last read. Entries may be delivered again.");
        }

        var newest = _node.Outputs.Watermarks.Of(id);
        if (position < 0 || (position > newest && await _node.Storage
            .AskAsync(store => store.CountAfterAsync(id, position, stop))
            .ConfigureAwait(false) < 0))
        {
            throw new GossipException(
                "position-ahead", $"A position in '{topic}' is 0 to {newest}, not {position}.");
        }
    }
}
