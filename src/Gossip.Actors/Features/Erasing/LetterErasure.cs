using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Erases the dead letters of erased messages. Only the node that has written a letter can do that,
/// so each node looks after its own, also if it was offline, or writes one after the erasure.
/// </summary>
internal sealed class LetterErasure(NodeFrame frame, MessageEraser eraser)
{
    /// <summary>A check reads all tombstones of a topic, so many changes share one.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private Dictionary<TopicId, Checked> _checked = [];

    public Job Job => new("letter-erasure", "The node cannot erase dead letters", CheckAllAsync)
    {
        Area = ProblemArea.Topic,
        NextChange = () => Task.WhenAny(
        [
            frame.Topics.NextJoin, frame.Outputs.Erasures.Next,
            .. ListTopics().Select(each => NextMoveOf(each.Letters.Id)),
        ]),

        // The store reports its own faults, and a topic can be left at any time.
        IsExpected = e => e is StoreException or GossipException,
    };

    /// <summary>Finds the letters after a position whose messages are erased.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<List<FoundMessages>> FindAsync(
        TopicId source, TopicId letters, long after, CancellationToken stop) =>
        frame.Storage.AskAsync(async store =>
        {
            List<(MessageReference Original, FoundMessages Letter)> all = [];
            while (await store
                .ReadDeliveredAsync(
                    letters, after, TopicReader.DefaultPageEntries, TopicReader.DefaultPageBytes,
                    stop)
                .ConfigureAwait(false) is [.., var last] page)
            {
                after = last.Position;
                all.AddRange(
                    from entry in page.Select(delivered => delivered.Entry)
                    from letter in entry.PayloadsInPlace.Index()
                    from original in DeadLetterFormat.OriginalsOf(letter.Item)
                    select (original, new FoundMessages(entry.Dot, entry.Id, [letter.Index])));
            }

            var byOriginal = all.ToLookup(each => each.Original.Entry);
            return all.Count == 0 ? [] : await ErasureReader.ReadAllAsync(store, source, stop)
                .SelectMany(erasure => byOriginal[erasure.Entry]
                    .Where(each => erasure.Covers(each.Original.Index)).Select(each => each.Letter))
                .ToListAsync(stop).ConfigureAwait(false);
        });

    private IEnumerable<(TopicId Source, TopicRef Letters)> ListTopics() =>
        from topic in frame.Topics.All
        let source = GroupId.SourceOf(topic.Name)
        where source is { } id && !topic.Name.IsInMemory && frame.Topics.Has(id)
        where !frame.Topics.IsStopped(topic.Id)
        select (source!.Value, topic);

    private Task NextMoveOf(TopicId topic)
    {
        try
        {
            return frame.Watermarks.NextMove(topic);
        }
        catch (GossipException)
        {
            // The topic is being left.
            return frame.Topics.NextJoin;
        }
    }

    private async Task CheckAllAsync(CancellationToken stop)
    {
        Dictionary<TopicId, Checked> all = [];
        var hasRead = false;
        foreach (var (source, letters) in ListTopics().ToList())
        {
            var (removals, newest) =
                (frame.Watermarks.RemovalsOf(source), frame.Watermarks.Of(letters.Id));
            var before = _checked.GetValueOrDefault(letters.Id);
            if (newest == 0)
            {
                continue;
            }

            // Another erasure can concern any letter, and so can a topic that was joined again.
            if (before?.Removals != removals || newest < before.Position)
            {
                var logs = await frame.Storage
                    .AskAsync(store => store.ErasedLogsAsync(source, stop)).ConfigureAwait(false);
                before = new(removals, HasErasures: !logs.IsEmpty, Position: 0);
            }

            if (before.HasErasures && newest > before.Position)
            {
                var due = await FindAsync(source, letters.Id, before.Position, stop)
                    .ConfigureAwait(false);
                await eraser.EraseAsync(letters, due, LatestWrites.Refused, stop)
                    .ConfigureAwait(false);
                hasRead = true;
            }

            all[letters.Id] = before with { Position = newest };
        }

        _checked = all;
        await Task.Delay(hasRead ? Pause : TimeSpan.Zero, frame.Node.Time, stop)
            .ConfigureAwait(false);
    }

    /// <summary>How far a topic of letters is checked, as of its source's count of removals.
    /// </summary>
    private sealed record Checked(long Removals, bool HasErasures, long Position);
}
