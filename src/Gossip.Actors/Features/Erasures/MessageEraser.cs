using Gossip.Actors.Features.Finding;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Features.Erasures;

/// <summary>Decides whether messages may be erased, and signs and publishes their erasures.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle holds no resources.
internal sealed class MessageEraser(
    NodeFrame frame, Publisher publisher, LatestTopics latest, SeatDeletion? seats)
#pragma warning restore CA1001
{
    /// <summary>So many erasures share a commit. Peers remember four times as many.</summary>
    private const int BatchMax = RecentErasures.Max / 4;

    /// <summary>An erasure has no effect if too many others overtake it.</summary>
    private const int AttemptsMax = 3;

    /// <summary>Each statement then includes the earlier ones for its entry, and replaces them.
    /// </summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Erases messages of a topic, and returns those that it could not erase.</summary>
    /// <param name="topic">A joined topic.</param>
    /// <param name="messages">The messages.</param>
    /// <param name="values">What to do with writes of latest values.</param>
    /// <param name="stop">Cancels the work. What is erased by then stays so.</param>
    /// <exception cref="GossipException">write-refused, store-…, stopped.</exception>
    public async Task<List<Unerased>> EraseAsync(
        TopicRef topic, IEnumerable<FoundMessages> messages, LatestWrites values,
        CancellationToken stop)
    {
        List<Unerased> left = [];
        Dictionary<Did, Task<P256Signer?>> keys = [];
        try
        {
            foreach (var batch in messages.Chunk(BatchMax))
            {
                await _turn.WaitAsync(stop).ConfigureAwait(false);
                try
                {
                    await EraseBatchAsync([.. batch]).ConfigureAwait(false);
                }
                finally
                {
                    _turn.Release();
                }
            }
        }
        finally
        {
            keys.Values.Where(key => key.IsCompletedSuccessfully).ToList()
                .ForEach(key => key.Result?.Dispose());
        }

        return left;

        async Task EraseBatchAsync(List<FoundMessages> open)
        {
            for (var attempt = 0; open.Count > 0; attempt++)
            {
                List<(FoundMessages Messages, Task<Signal.Erase> Signal)> due = [];
                foreach (var wanted in open)
                {
                    if (await ReadAsync(topic.Id, wanted, stop).ConfigureAwait(false) is { } entry)
                    {
                        var signal = SignAsync(entry, wanted, attempt);
                        await ((Task)signal).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                        due.Add((wanted, signal));
                    }
                }

                var refusals = await Task.WhenAll(due.Select(each => SendAsync(each.Signal)))
                    .ConfigureAwait(false);
                open = [.. due.Where((_, i) => refusals[i] is null).Select(each => each.Messages)];
                left.AddRange(
                    from each in due.Zip(refusals)
                    where each.Second is not null
                    select new Unerased(topic.Name, each.First.Messages, each.Second));
            }
        }

        async Task<Signal.Erase> SignAsync(Entry entry, FoundMessages wanted, int attempt)
        {
            var isWhole = FoundMessages.In(entry, _ => true).Indexes.All(wanted.Indexes.Contains);
            var refusal = attempt == AttemptsMax ? "The store has not applied the erasure."
                : FindValueRefusal(topic, entry, wanted, values)
                    ?? (isWhole
                        ? await FindWholeRefusalAsync(topic, entry, stop).ConfigureAwait(false)
                        : FindPartRefusal(topic, entry));
            if (refusal is not null)
            {
                throw new GossipException(GossipErrorCodes.EraseRefused, refusal);
            }

            var (author, part) =
                (entry.Dot.Log.Author, isWhole ? null : ErasedPart.Of(entry, wanted.Indexes));
            if (seats is not null && !keys.ContainsKey(author))
            {
                keys[author] = frame.Storage.AskAsync(_ => seats.OpenKeyAsync(author, stop));
            }

            var key = keys.TryGetValue(author, out var opening)
                ? await opening.ConfigureAwait(false)
                : null;
            return new(topic.Id, CallId.None, entry.Dot, entry.Id)
            {
                Part = part,
                Signed = key is null ? null : Erasure.Sign(entry.Dot, entry.Id, part, author, key),
            };
        }

        async Task<string?> SendAsync(Task<Signal.Erase> signing)
        {
            try
            {
                var signal = await signing.ConfigureAwait(false);
                await publisher
                    .AskAsync(topic.Id, call => signal with { Call = call }, stop)
                    .ConfigureAwait(false);
                return null;
            }
            catch (GossipException e) when (e.Code == GossipErrorCodes.EraseRefused)
            {
                return e.Message;
            }
        }
    }

    /// <summary>Returns the entry if it still has any of the messages.</summary>
    private async Task<Entry?> ReadAsync(
        TopicId topic, FoundMessages wanted, CancellationToken stop)
    {
        var (log, seq) = wanted.Dot;
        var found = await frame.Storage
            .AskAsync(store => store.ReadAsync(topic, log, new(seq, seq), 1, 1, stop))
            .ConfigureAwait(false);
        return found is [var entry] && entry.Id == wanted.Entry
            && FoundMessages.In(entry, _ => true).Indexes.Intersect(wanted.Indexes).Any()
            ? entry
            : null;
    }

    /// <summary>
    /// Erasing a write brings the value before it back. A node that has not opted in cannot tell a
    /// write from a message that only copies the headers of one, so there the caller decides.
    /// </summary>
    private string? FindValueRefusal(
        TopicRef topic, Entry entry, FoundMessages wanted, LatestWrites values)
    {
        var payloads = entry.PayloadsInPlace;
        var chosen = Array.ConvertAll(wanted.Indexes, index => payloads[index]);
        var keyed = Array.FindAll(chosen, p => p.HeaderOf(LatestHeaders.Key) is not null);
        return values == LatestWrites.Superseded ? null
            : chosen.Any(LatestHeaders.IsSnapshot)
                || (keyed.Length > 0 && latest.Find(topic.Id) is not null)
                ? "It has keys or a snapshot of a latest-value topic. To remove a value, delete "
                    + "its key and force a snapshot."
            : values == LatestWrites.Refused && !keyed.All(
                p => p.IsRepublishedIn(topic.Id) || DeadLetterFormat.IsLetterIn(topic.Name, p))
                ? $"It has the header {LatestHeaders.Key}, so erasing it could bring older values "
                    + $"back where latest values are enabled for '{topic.Name}'. To remove a "
                    + "value, delete its key and force a snapshot. If no node has enabled them for "
                    + "this topic, erase it with --force, ?force=true or force: true."
            : null;
    }

    private async Task<string?> FindWholeRefusalAsync(
        TopicRef topic, Entry entry, CancellationToken stop)
    {
        var policy = frame.Facts.Policies.Of(topic.Id);
        return await frame.Storage
            .AskAsync(store => frame.Outputs.Holds.IsNeededAsync(entry, policy, store, stop))
            .ConfigureAwait(false)
            ? "It contains part of an entity checkpoint. Erase it after a later checkpoint has "
                + "settled."
            : null;
    }

    private string? FindPartRefusal(TopicRef topic, Entry entry)
    {
        const string Whole = "To erase all messages of the entry, use its id with --force.";
        return entry.Payloads.Any(payload => payload.HeaderOf(Payload.EntityHeader) is not null
                || payload.HeaderOf(Payload.CheckpointHeader) is not null)
            ? $"Its entry has events of entities, which can be erased only together. {Whole}"
            : frame.Storage.Features.TopicRemoval is null
                ? $"A custom store cannot erase a part of an entry. {Whole}"
            : FindFormerPeer(topic) is { } old
                ? $"It shares its entry with other messages, and the peer {old} runs release "
                    + "0.6.0, which cannot erase a part of an entry. Upgrade or remove that peer."
            : null;
    }

    /// <summary>Finds a peer of release 0.6.0 that may read a topic, also one that is away.
    /// </summary>
    private Did? FindFormerPeer(TopicRef topic)
    {
        var (facts, now) = (frame.Facts, frame.Node.Now.UnixMilliseconds);
        var remembered = frame.Outputs.PeerHistory.At(now).Where(peer => peer.Level <= 1
            && peer.MayReturn(frame.Topics.Invites(peer.Did), now) && !facts.IsVacant(peer.Did));
        return facts.Connected.Concat(facts.Absent).Where(peer => peer.Level <= 1)
            .Select(peer => peer.Did).Concat(remembered.Select(peer => peer.Did))
            .FirstOrDefault(frame.Topics.ReportOf(topic.Id).Readers.Allow);
    }
}

/// <summary>What an erasure does with messages that are writes of latest values.</summary>
internal enum LatestWrites
{
    Refused,

    /// <summary>They are erased, unless this node keeps latest values for their topic.</summary>
    Forced,

    /// <summary>They are erased, because later writes have replaced them.</summary>
    Superseded,
}

/// <summary>Messages that could not be erased, and why.</summary>
internal sealed record Unerased(TopicName Topic, FoundMessages Messages, string Reason);
