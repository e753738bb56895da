namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Measures the messages of a site's topics that its hub lacks. It follows the position up to which
/// a node of the hub has reported everything, and stores it for a start without a connection.
/// </summary>
internal sealed class UnsentMessages(
    NodeContext node, StoreAccess storage, CarriedTopics topics, HubTopics hub, SiteRoster roster,
    DeliveryWatermarks watermarks, MachineCalls calls,
    Func<TopicId, long, CancellationToken, Task<Backlog?>> measureAfter)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>After a crash, the messages of this time count as unsent until the hub is back.
    /// </summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<TopicId, Progress> _progress = [];

    /// <summary>Null unless this node is a site that has its topic.</summary>
    public Backlog? Current { get; private set; }

    public Job Job => new Job(
        "unsent-messages", "The site cannot count the messages that its hub lacks", MeasureAsync)
    {
        Area = ProblemArea.Topic,
        Interval = Interval,
        IsExpected = e => e is GossipException
        {
            Code: GossipErrorCodes.TopicBusy or GossipErrorCodes.TopicFailed
                or GossipErrorCodes.StoreFull,
        },
        Finish = FinishAsync,
    };

    private IEnumerable<TopicRef> OwnTopics =>
        hub.Sites.Concat(hub.Values).Where(topics.IsReady).Select(topics.Find).OfType<TopicRef>();

    private static Backlog Sum(Backlog[] backlogs) =>
        new(backlogs.Sum(backlog => backlog.Messages), backlogs.Max(backlog => backlog.Age))
        {
            IsEstimate = Array.Exists(backlogs, backlog => backlog.IsEstimate),
        };

    private async Task MeasureAsync(CancellationToken stop)
    {
        var own = OwnTopics.ToList();
        _progress.Keys.Except(own.Select(t => t.Id)).ToList().ForEach(id => _progress.Remove(id));
        var backlogs = new List<Backlog?>();
        foreach (var topic in own)
        {
            var sent = await AdvanceAsync(topic, stop).ConfigureAwait(false);
            backlogs.Add(await measureAfter(topic.Id, sent, stop).ConfigureAwait(false));
        }

        if (!backlogs.Contains(null))
        {
            Current = backlogs.Count == 0 ? null : Sum([.. backlogs.OfType<Backlog>()]);
        }

        await SaveAsync(SaveInterval).ConfigureAwait(false);
    }

    /// <summary>
    /// A topic that was joined since the last pass needs a mark too. Without one, the next run
    /// would not count what this run has published.
    /// </summary>
    private async Task FinishAsync()
    {
        foreach (var topic in OwnTopics.ToList())
        {
            await GetProgressAsync(topic.Id, default).ConfigureAwait(false);
        }

        await SaveAsync(TimeSpan.Zero).ConfigureAwait(false);
    }

    private async Task<Progress> GetProgressAsync(TopicId topic, CancellationToken stop)
    {
        if (!_progress.TryGetValue(topic, out var progress))
        {
            // Without a mark, nothing is known of the messages of earlier runs.
            var mark = await storage.Store.FindReaderAsync(topic, TopicMarks.Sent, stop)
                .ConfigureAwait(false);
            _progress[topic] = progress = new() { Saved = mark?.Position };
            progress.Sent = mark?.Position ?? watermarks.InitialOf(topic);
        }

        return progress;
    }

    private async Task<long> AdvanceAsync(TopicRef topic, CancellationToken stop)
    {
        var progress = await GetProgressAsync(topic.Id, stop).ConfigureAwait(false);

        // The version vectors learn of an entry after the readers, so this is from the last pass.
        var candidate = progress.Newest;
        progress.Newest = watermarks.Of(topic.Id);
        if (candidate > progress.Sent)
        {
            var held = await FindHeldAsync(topic, progress, candidate, stop).ConfigureAwait(false);
            progress.Sent = Math.Max(progress.Sent, held);
        }

        return progress.Sent;
    }

    /// <summary>Returns the position before the first entry that the hub has not reported.
    /// </summary>
    private async Task<long> FindHeldAsync(
        TopicRef topic, Progress progress, long upTo, CancellationToken stop)
    {
        var hubNodes = roster.HubNodesOf(topic.Name);
        var lacking = await calls.CallAsync<SoleCopies>(
            new MachineId.VersionVectors(),
            call => new Signal.FindSoleCopies(topic.Id, call, [.. hubNodes], null))
            .WaitAsync(stop).ConfigureAwait(false);
        if (lacking.Peers.IsEmpty)
        {
            return 0;
        }

        if (topic.Name.IsInMemory)
        {
            // Its logs come and go without end.
            progress.SentLogs.Keys.Except(lacking.Slots.Select(log => log.Key)).ToList()
                .ForEach(log => progress.SentLogs.Remove(log));
        }

        foreach (var (log, slots) in lacking.Slots.Where(l => !hubNodes.Contains(l.Key.Author)))
        {
            // On a new connection, the hub has yet to report the logs that it got long ago.
            if (progress.SentLogs.GetValueOrDefault(log) >= slots.Last)
            {
                continue;
            }

            var last = await PositionOfAsync(topic.Id, log, slots.Last, stop).ConfigureAwait(false);
            if (last <= progress.Sent)
            {
                progress.SentLogs[log] = slots.Last;
                continue;
            }

            var first =
                await PositionOfAsync(topic.Id, log, slots[0].First, stop).ConfigureAwait(false);
            upTo = Math.Min(upTo, first - 1);
        }

        return upTo;
    }

    /// <summary>An entry that waits for delivery comes after all positions.</summary>
    private Task<long> PositionOfAsync(
        TopicId topic, LogId log, long seq, CancellationToken stop) =>
        storage.AskAsync(async store =>
            await HeaderReader.LocateAsync(store, topic, log, seq, stop).ConfigureAwait(false)
                is { Position: > 0 and var position }
                ? position
                : long.MaxValue);

    private async Task SaveAsync(TimeSpan interval)
    {
        foreach (var (topic, progress) in _progress.Where(p => !topics.IsStopped(p.Key)))
        {
            if (progress.Saved is null || (progress.Saved != progress.Sent
                && node.Now.Elapsed - progress.SavedAt >= interval))
            {
                await storage.Store
                    .WriteReaderAsync(topic, new(TopicMarks.Sent, progress.Sent), default)
                    .ConfigureAwait(false);
                (progress.Saved, progress.SavedAt) = (progress.Sent, node.Now.Elapsed);
            }
        }
    }

    private sealed class Progress
    {
        /// <summary>The hub has everything up to this position.</summary>
        public long Sent { get; set; }

        public long Newest { get; set; }

        public long? Saved { get; set; }

        public TimeSpan SavedAt { get; set; }

        /// <summary>The slots of logs that are known to lie before <see cref="Sent"/>.</summary>
        public Dictionary<LogId, long> SentLogs { get; } = [];
    }
}
