using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Publishes messages that have ids: it writes those that the node does not have, and returns the
/// receipts of the others.
/// </summary>
internal sealed class MessageIdPublisher(
    NodeContext node, MessageIdIndex index, Publisher publisher, PublishKeyRecovery recovery,
    HolderSearch holders)
{
    private readonly Lock _gate = new();

    /// <summary>The ids that a call is looking up or writing, and the end of that call.</summary>
    private readonly Dictionary<UInt128, Task> _busy = [];
    private int _hasWarned;

    /// <summary>Gives each payload of a call its id.</summary>
    public static ImmutableArray<Payload> Identify(ImmutableArray<Payload> payloads, string id) =>
        [.. payloads.Select((payload, i) => Identify(payload, i == 0 ? id : $"{id}#{i}"))];

    /// <summary>Replaces an id that was copied with the headers of another message.</summary>
    public static Payload Identify(Payload payload, string id) => payload with
    {
        Headers =
        [
            .. payload.Headers.Where(header => header.Key != Payload.MessageIdHeader),
            new(Payload.MessageIdHeader, id),
        ],
    };

    /// <param name="topic">The topic.</param>
    /// <param name="payloads">Checked payloads, each with an id of its own.</param>
    /// <param name="options">Without a message id, the ids are a handler's and never conflict.
    /// </param>
    /// <param name="stop">Ends the wait. The messages may still be published.</param>
    /// <exception cref="GossipException">message-id-conflict, acks-missing, store-….</exception>
    public async Task<ImmutableArray<Receipt>> PublishAsync(
        TopicRef topic, ImmutableArray<Payload> payloads, PublishOptions options,
        CancellationToken stop)
    {
        if (index.Store is null && Interlocked.Exchange(ref _hasWarned, 1) == 0)
        {
            node.Logger.MessageIdsNotIndexed();
        }

        var receipts = await StoreAloneAsync(topic, payloads, options, stop).WaitAsync(stop)
            .ConfigureAwait(false);
        if (options.Acks.PeerCount is not (> 0 and var peers))
        {
            return receipts;
        }

        Receipt[] entries = [.. receipts.DistinctBy(receipt => receipt.Entry)];
        var held = await Task
            .WhenAll(entries.Select(first => holders.WaitAsync(topic.Id, first, options, stop)))
            .ConfigureAwait(false);
        var byEntry = entries.Select(first => first.Entry).Zip(held).ToDictionary();
        receipts = [.. receipts.Select(r => r with { Holders = byEntry[r.Entry] })];
        return receipts.All(receipt => receipt.Holders.Length >= peers)
            ? receipts
            : throw new AcknowledgementException(receipts, peers);
    }

    /// <summary>Lets calls with a common id take turns, so that only the first writes.</summary>
    private async Task<ImmutableArray<Receipt>> StoreAloneAsync(
        TopicRef topic, ImmutableArray<Payload> payloads, PublishOptions options,
        CancellationToken stop)
    {
        UInt128[] hashes = [.. payloads.Select(p => IdentifiedMessage.HashOf(topic.Id, IdOf(p)))];
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (TryBegin(hashes, ended.Task) is { } other)
        {
            await other.WaitAsync(stop).ConfigureAwait(false);
        }

        try
        {
            var found = await FindAsync(topic, hashes, stop).ConfigureAwait(false);
            return await StoreAsync(topic, payloads, found, options, stop).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                Array.ForEach(hashes, hash => _busy.Remove(hash));
            }

            ended.SetResult();
        }
    }

    /// <summary>Takes all ids and returns null, or returns the end of a call that has one.
    /// </summary>
    private Task? TryBegin(UInt128[] hashes, Task ended)
    {
        lock (_gate)
        {
            foreach (var hash in hashes)
            {
                if (_busy.TryGetValue(hash, out var other))
                {
                    return other;
                }
            }

            Array.ForEach(hashes, hash => _busy[hash] = ended);
            return null;
        }
    }

    /// <summary>After a restore, an unknown id may be in an entry that is coming back.</summary>
    private async Task<IdentifiedMessage[][]> FindAsync(
        TopicRef topic, UInt128[] hashes, CancellationToken stop)
    {
        publisher.ThrowIfClosed();
        var isRecovered = recovery.IsDone(topic.Id);
        var found = await index.FindAsync(topic, hashes, stop).ConfigureAwait(false);
        if (isRecovered || found.All(messages => messages.Length > 0))
        {
            return found;
        }

        await recovery.WaitAsync(topic.Id, publisher.ThrowIfClosed, stop).ConfigureAwait(false);
        return await index.FindAsync(topic, hashes, stop).ConfigureAwait(false);
    }

    private async Task<ImmutableArray<Receipt>> StoreAsync(
        TopicRef topic, ImmutableArray<Payload> payloads, IdentifiedMessage[][] found,
        PublishOptions options, CancellationToken stop)
    {
        Receipt?[] known = [.. payloads.Select((p, i) => ReceiptOf(topic, p, found[i], options))];
        var (local, written) = (options with { Acks = Acks.Local }, new List<Receipt>());
        foreach (var entry in MessageBatch.Split([.. payloads.Where((_, i) => known[i] is null)]))
        {
            // A commit goes on without its caller, and the ids must stay taken until it has ended.
            stop.ThrowIfCancellationRequested();
            written.AddRange(await publisher
                .PublishAsync(topic, entry, local, CancellationToken.None).ConfigureAwait(false));
        }

        var next = 0;
        return [.. known.Select(receipt => receipt ?? written[next++])];
    }

    private static string IdOf(Payload payload) => payload.HeaderOf(Payload.MessageIdHeader)!;

    /// <summary>Returns the receipt of the message that a payload repeats; null if it is new.
    /// </summary>
    private Receipt? ReceiptOf(
        TopicRef topic, Payload payload, IdentifiedMessage[] found, PublishOptions options)
    {
        if (found.Length == 0)
        {
            return null;
        }

        var content = IdentifiedMessage.ContentOf(payload);
        var first = found.MinBy(message => (message.Content != content, message.Time))!;
        if (first.Content != content)
        {
            var id = MessageOrigin.IdOf(first.Receipt.Entry, first.Receipt.Index);
            if (options.MessageId is not null)
            {
                throw new GossipException(
                    "message-id-conflict",
                    $"This message id was already used for other content, in message {id}. "
                    + "Nothing was published. Repeat the same messages and headers, or use a new "
                    + "message id.");
            }

            node.Logger.FirstMessageStands(topic.Name, id);
        }

        return first.Receipt;
    }
}
