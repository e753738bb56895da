namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Finds the messages that a new consumer group skips. The start refers to the moment at which the
/// worker joined, but a node that had not caught up then learns only later what the topic held.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="reader">Reads the topic.</param>
/// <param name="conditions">Tells whether the topic has caught up.</param>
/// <param name="topic">The topic of the group.</param>
/// <param name="start">The worker's option.</param>
internal sealed class GroupStartFinder(
    NodeContext node, GroupTopicReader reader, TopicConditions conditions, TopicRef topic,
    StartAt start)
{
    private MessageFrontier _deliveredAtJoin = MessageFrontier.Empty;
    private MessageFrontier _skippedAtJoin = MessageFrontier.Empty;
    private bool _wasCaughtUp;

    /// <summary>In Unix milliseconds.</summary>
    public long JoinedAt { get; } = node.Now.UnixMilliseconds;

    /// <summary>Called once, before the worker joins.</summary>
    /// <exception cref="GossipException">cursor-…, position-ahead, store-…, stopped.</exception>
    public async Task PrepareAsync(CancellationToken stop)
    {
        _wasCaughtUp = conditions.Check(topic.Id).IsConfirmed;
        _deliveredAtJoin = reader.Delivered(topic.Id);
        _skippedAtJoin = start is StartAt.Next
            ? _deliveredAtJoin
            : await BeforeAsync(start, stop).ConfigureAwait(false);
    }

    /// <param name="hasPeers">Whether a peer is connected or configured.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <returns>The messages, and whether the node caught up with its peers first.</returns>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<(MessageFrontier Skipped, bool IsCaughtUp)> FindAsync(
        bool hasPeers, CancellationToken stop)
    {
        if (_wasCaughtUp || start is not (StartAt.Next or StartAt.BeforeEnd or StartAt.AtTime))
        {
            return (_skippedAtJoin, true);
        }

        var report = await conditions.WaitWhileAsync(topic.Id, report => report.IsSyncing, stop)
            .ConfigureAwait(false);
        var isCaughtUp = report.IsConfirmed || !hasPeers;
        return (await FindAgainAsync(stop).ConfigureAwait(false), isCaughtUp);
    }

    private async Task<MessageFrontier> FindAgainAsync(CancellationToken stop)
    {
        var joinedAt = StartAt.Time(DateTimeOffset.FromUnixTimeMilliseconds(JoinedAt));
        var past = _deliveredAtJoin.Union(await BeforeAsync(joinedAt, stop).ConfigureAwait(false));
        if (past.Equals(_deliveredAtJoin))
        {
            return _skippedAtJoin;
        }

        if (start is StartAt.Next)
        {
            return past;
        }

        var place = start is StartAt.BeforeEnd(var count)
            ? StartAt.Last(int.CreateSaturating(
                count + await CountBeyondAsync(past, stop).ConfigureAwait(false)))
            : start;
        return past.Intersect(await BeforeAsync(place, stop).ConfigureAwait(false));
    }

    /// <summary>Counts the messages that were published since the worker joined.</summary>
    private async Task<long> CountBeyondAsync(MessageFrontier past, CancellationToken stop)
    {
        var later = reader.Delivered(topic.Id).Except(past);
        var after = await reader.LocateAsync(topic.Id, MessageRange.AllBuckets, past, stop)
            .ConfigureAwait(false);
        var count = 0L;
        while (!later.IsEmpty
            && await reader.ReadAsync(topic.Id, after, stop).ConfigureAwait(false)
                is { Entries.IsEmpty: false } page)
        {
            var entries = page.Entries.Where(e => later.Contains(e.Log, e.SlotOf(0))).ToList();
            count += entries.Sum(entry => entry.Payloads.Count(payload => !payload.IsErased));
            later = later.Except(MessageFrontier.Of(
                entries.Select(entry => MessageRange.Of(entry.Log, entry.SlotOf(0), 1))));
            after = page.Through;
        }

        return count;
    }

    private Task<MessageFrontier> BeforeAsync(StartAt place, CancellationToken stop) =>
        reader.BeforeAsync(topic, place, stop);
}
