using System.Collections.Concurrent;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>
/// Stores what this seat keeps of each topic of a shared store, whenever that changes. It also
/// reports the applications that keep more. See docs/internals/one-store.md.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle holds no resources.
internal sealed class SeatRetention(
    NodeContext node, SharedStore store, OtherSeats seats, CarriedTopics topics, SharedHolds shared,
    SeatUsage usage, SeatReleases releases, SubscriptionReaders readers)
    : IEvacuationPart
#pragma warning restore CA1001
{
    private const string JobName = "shared-retention";

    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(10);

    /// <summary>Topics are often joined in a row, and one pass serves all of them.</summary>
    private static readonly TimeSpan JoinDelay = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ConcurrentDictionary<TopicId, long> _purges = new();
    private readonly ConcurrentDictionary<TopicId, SeatTerms> _written = new();
    private readonly RetentionOverrides _overrides = new(topics);

    private TimeSpan Interval => node.Options.Retention.SweepInterval < IntervalMax
        ? node.Options.Retention.SweepInterval
        : IntervalMax;

    private IEnumerable<TopicRef> Joined => topics.All.Where(topic => !topic.Name.IsInMemory
        && topics.FindJoined(topic.Id) is not null && topics.LimitsOf(topic.Id) is not null);

    public static void AddTo(
        NodeFrame frame, OtherSeats seats, TopicActorsFeature actors, LatestTopics latest,
        GroupDirectory groups)
    {
        var (store, shared) = (seats.Store, seats.Holds);
        var (node, facts, topics, outputs) = (frame.Node, frame.Facts, frame.Topics, frame.Outputs);
        store.Clock.NodeClock = node.Clock;
        store.Clock.Grace = node.Options.Retention.ClockGrace;
        frame.Roles.Add<ITopicConsumer>(shared);
        var retention = new SeatRetention(
            node, store, seats, topics, shared,
            new(
                node, seats, facts, topics, outputs.ReaderWatch, frame.Replayed, actors, latest,
                groups),
            new(node, store, facts, outputs.Holds.Latest, outputs.ReplayHolds, shared, actors),
            outputs.Readers);
        frame.Roles.Add<ISharedPurges>(new SharedPurges(frame.Storage, seats, retention));
        frame.Problems.AddSource(() => retention._overrides.Problems);
        frame.StartJobAt(StartStage.Intake, retention.Job);
        frame.Roles.Add<IEvacuationPart>(retention);
    }

    private Job Job => new(
        JobName, "The node cannot store what it keeps of its topics", PassAsync)
    {
        Interval = Interval,
        RetryDelay = Interval,
        NextChange = WaitForJoinAsync,

        // The renewal of the seat reports a database that is unreachable.
        IsExpected = e => e is StoreException && seats.View!.IsCutOff(node.Now.Elapsed),
    };

    private async Task WaitForJoinAsync()
    {
        await topics.NextJoin.ConfigureAwait(false);
        await Task.Delay(JoinDelay, node.Time, node.Stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task PassAsync(CancellationToken stop)
    {
        await store.CheckClockAsync(stop).ConfigureAwait(false);
        shared.FormerKeys = await store.AskAsync(ReadFormerKeys, stop).ConfigureAwait(false);
        var all = await WriteAsync(releasesMore: true, stop).ConfigureAwait(false);
        _overrides.Review(all, node.Now.Elapsed, patience: 3 * Interval);

        HashSet<Did> ReadFormerKeys(SqlSession session) =>
            [.. FormerSeats.Read(session, node.Options.Network).Select(seat => seat.Did)];
    }

    /// <summary>A job can end before the next pass has recorded that it only publishes.</summary>
    public async Task FinishAsync()
    {
        try
        {
            if (seats.View?.IsCutOff(node.Now.Elapsed) == false && Joined.Any(HasChanged))
            {
                await WriteAsync(releasesMore: false, node.Stopping).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            // The others then keep more than necessary, and report that.
        }

        bool HasChanged(TopicRef topic) => _written.GetValueOrDefault(topic.Id) is not { } written
            || written with { Holds = [], Subscriptions = [], Archives = [] }
                != usage.Describe(topic, written.Traits);
    }

    private async Task<Dictionary<TopicId, TopicTerms>> WriteAsync(
        bool releasesMore, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var all = await shared.ReadAllAsync(stop).ConfigureAwait(false);
            List<(TopicId Topic, SeatTerms Terms, byte[] Bytes)> changed = [];
            foreach (var topic in Joined.ToList())
            {
                if (all.GetValueOrDefault(topic.Id) is { Own: { } own } others
                    && await TryDescribeAsync(topic, others, releasesMore, stop)
                        .ConfigureAwait(false) is { } terms)
                {
                    var bytes = SeatTermsFormat.Encode(terms);
                    if (own.Stored is not { } stored
                        || !bytes.SequenceEqual(SeatTermsFormat.Encode(stored)))
                    {
                        changed.Add((topic.Id, terms, bytes));
                    }
                }
            }

            if (changed.Count > 0)
            {
                var rows = changed.Select(row => (row.Topic, row.Bytes));
                await store.ChangeAsync(session => SqlSeatTerms.Write(session, rows), stop)
                    .ConfigureAwait(false);
                changed.ForEach(row => _written[row.Topic] = row.Terms);
            }

            foreach (var left in _written.Keys.Except(all.Keys))
            {
                _written.TryRemove(left, out _);
            }

            return all;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns null if the topic is being left, or its actor restarts.</summary>
    private async Task<SeatTerms?> TryDescribeAsync(
        TopicRef topic, TopicTerms all, bool releasesMore, CancellationToken stop)
    {
        var known = all.LastingTraitsOf(all.Own!.Application);
        if (!_written.ContainsKey(topic.Id) && (known & SeatTraits.Reads) == 0
            && await usage.HasSubscriptionAsync(topic.Id, stop).ConfigureAwait(false))
        {
            known |= SeatTraits.Reads;
        }

        return usage.Describe(topic, known) is { } terms
            ? terms with
            {
                Subscriptions = [.. readers.ListUsed(topic.Id).Order(StringComparer.Ordinal)],
                Archives = [.. node.Options.Retention.Archives],
                PurgesUpTo = _purges.GetValueOrDefault(topic.Id),
                Holds = await releases
                    .ListAsync(topic, terms, usage.IsLatest(topic.Id), all, releasesMore, stop)
                    .ConfigureAwait(false),
            }
            : null;
    }

    /// <summary>
    /// Lets the topic actors of the other instances save their state before a purge. Like this
    /// node's own actors, they delay it only for a while.
    /// </summary>
    public async Task AwaitSnapshotsAsync(TopicId topic, long position, CancellationToken stop)
    {
        var began = node.Now.Elapsed;
        var deadline = began + (3 * IntervalMax);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, node.Stopping);
        try
        {
            while (node.Now.Elapsed < deadline && await IsAwaitedAsync().ConfigureAwait(false))
            {
                if (_purges.TryAdd(topic, position))
                {
                    await WriteAsync(releasesMore: false, stop).ConfigureAwait(false);
                }

                await Task.Delay(IntervalMax / 50, node.Time, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }
        finally
        {
            _purges.TryRemove(topic, out _);
        }

        // An older list of seats can miss an instance that has just started.
        async Task<bool> IsAwaitedAsync() => seats.View!.AsOf < began
            || (await shared.ReadAsync(topic, stop).ConfigureAwait(false)).Others.Any(
                seat => seat.IsRunning && seat.Stored?.Find(HoldKind.Actors)?.End < position);
    }
}
