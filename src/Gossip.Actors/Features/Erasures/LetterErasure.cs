using System.Runtime.ExceptionServices;
using Gossip.Actors.Features.Finding;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Erasures;

/// <summary>
/// Erases the dead letters of erased messages. Only the node that has written a letter can do that,
/// so each node looks after its own, also if it was offline, or writes one after the erasure.
/// </summary>
internal sealed class LetterErasure(
    NodeFrame frame, TopicActorsFeature actors, MessageEraser eraser)
{
    /// <summary>A check reads all tombstones of a topic, so many changes share one.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private Dictionary<(TopicId Source, TopicId Letters), Checked> _checked = [];

    public Job Job => new Job(
        "letter-erasure", "The node cannot erase dead letters", CheckAllAsync)
    {
        Area = ProblemArea.Topic,

        // No change announces that a topic actor is attached.
        Interval = TimeSpan.FromMinutes(1),
        NextChange = () => Task.WhenAny(
        [
            frame.Topics.NextJoin, frame.Outputs.Erasures.Next,
            .. ListTopics().Select(each => NextMoveOf(each.Letters.Id)),
        ]),

        // The store reports its own faults, and a topic can be left at any time.
        IsExpected = e => e is GossipException { Code: var code }
            && (code == GossipErrorCodes.TopicUnknown
                || code.StartsWith("store-", StringComparison.Ordinal)),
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
                .GroupBy(letter => letter.Entry)
                .Select(entry => entry.First() with
                {
                    Indexes = [.. entry.SelectMany(letter => letter.Indexes).Distinct()],
                })
                .ToListAsync(stop).ConfigureAwait(false);
        });

    /// <summary>Lists the dead-letter topics of a topic's groups, and of its actors on this node.
    /// </summary>
    public IEnumerable<TopicRef> ListTopicsOf(TopicId source) => actors.In(source)
        .Select(actor => actor.Registration.Options.OnFailure.DeadLetterTopic)
        .Select(name => name is { } given ? frame.Topics.Find(given) : null).OfType<TopicRef>()
        .Union(frame.Topics.CompanionsOf(source).Where(t => GroupId.SourceOf(t.Name) is not null))
        .Where(topic => !topic.Name.IsInMemory && !frame.Topics.IsStopped(topic.Id));

    private List<(TopicId Source, TopicRef Letters)> ListTopics() =>
    [
        .. from source in frame.Topics.All.Select(topic => GroupId.SourceOf(topic.Name))
               .OfType<TopicId>().Union(actors.Topics).Where(frame.Topics.Has)
           from letters in ListTopicsOf(source)
           select (source, letters),
    ];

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

    /// <summary>A topic that fails must not hold up the others.</summary>
    private async Task CheckAllAsync(CancellationToken stop)
    {
        Dictionary<(TopicId, TopicId), Checked> all = [];
        ExceptionDispatchInfo? failure = null;
        foreach (var (source, letters) in ListTopics())
        {
            try
            {
                all[(source, letters.Id)] =
                    await CheckAsync(source, letters, stop).ConfigureAwait(false);
            }
            catch (GossipException e)
            {
                failure ??= ExceptionDispatchInfo.Capture(e);
            }
        }

        var hasRead = all.Except(_checked).Any(each => each.Value.HasErasures);
        _checked = all;
        failure?.Throw();
        await Task.Delay(hasRead ? Pause : TimeSpan.Zero, frame.Node.Time, stop)
            .ConfigureAwait(false);
    }

    private async Task<Checked> CheckAsync(TopicId source, TopicRef letters, CancellationToken stop)
    {
        var (removals, newest) =
            (frame.Watermarks.RemovalsOf(source), frame.Watermarks.Of(letters.Id));
        var before = _checked.GetValueOrDefault((source, letters.Id));
        if (newest == 0)
        {
            return new(Removals: -1, HasErasures: false, Position: 0);
        }

        // Another erasure can concern any letter, and so can a topic that was joined again.
        if (before?.Removals != removals || newest < before.Position)
        {
            var logs = await frame.Storage.AskAsync(store => store.ErasedLogsAsync(source, stop))
                .ConfigureAwait(false);
            before = new(removals, HasErasures: !logs.IsEmpty, Position: 0);
        }

        if (before.HasErasures && newest > before.Position)
        {
            // What this node may not erase is left to the node that has written it.
            var due = await FindAsync(source, letters.Id, before.Position, stop)
                .ConfigureAwait(false);
            await eraser.EraseAsync(letters, due, LatestWrites.Refused, stop).ConfigureAwait(false);
        }

        return before with { Position = newest };
    }

    /// <summary>How far a topic of letters is checked, as of its source's count of removals.
    /// </summary>
    private sealed record Checked(long Removals, bool HasErasures, long Position);
}
