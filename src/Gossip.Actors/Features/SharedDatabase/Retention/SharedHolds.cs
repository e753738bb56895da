using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>
/// Keeps this node's retention from what the other seats of a shared store still need. It reads
/// their terms when a topic is measured, and again before each deletion. Thread-safe.
/// </summary>
internal sealed class SharedHolds(
    NodeContext node, OtherSeats seats, NodeFacts facts, CarriedTopics topics)
    : ISharedHolds, ITopicConsumer
{
    private readonly SharedStore _store = seats.Store;
    private readonly ConcurrentDictionary<TopicId, TopicTerms> _terms = new();
    private readonly ConcurrentDictionary<TopicId, Measurement> _measurements = new();

    /// <summary>The topics in which a deletion waits for this node's own topic actors.</summary>
    public ConcurrentDictionary<TopicId, bool> AwaitedSnapshots { get; } = new();

    /// <summary>The keys of deleted seats, whose entries are still this database's own.</summary>
    public IReadOnlySet<Did> FormerKeys { get; set; } = ImmutableHashSet<Did>.Empty;

    public long ClockJumps => _store.Clock.Jumps;

    public bool IsSeat(Did key) => seats.Includes(key) || FormerKeys.Contains(key);

    /// <summary>Returns <see cref="IsSeat"/> as it is now, for a state machine.</summary>
    public Predicate<Did> FreezeSeats()
    {
        var (latest, view, former) = (seats.Lease.List, seats.View, FormerKeys);
        return key => OtherSeats.Includes(key, latest, view) || former.Contains(key);
    }

    public bool IsBounded(TopicId topic) => Find(topic)?.Limits.IsBounded == true;

    public SharedMeasurement Describe(Signal.StorageMeasured measured)
    {
        var now = Math.Max(0, node.Now.UnixMilliseconds - _store.Clock.Lead);
        var interval = (long)Math.Ceiling(node.Options.Retention.SweepInterval.TotalMilliseconds);
        var last = _measurements.GetValueOrDefault(measured.Topic);
        var limits = last?.Limits ?? SharedLimits.None;
        return new(
            // This node's clock decides which messages have expired.
            seats.ConfirmsClock ? limits : limits with { DeletesExpired = false },
            last?.IsHeld == true,
            Find(measured.Topic)?.HasTurn(now / interval) == true,
            measured.Segments.Select(each => each.Log.Author).Distinct().Where(IsSeat).ToHashSet());
    }

    /// <summary>
    /// Whether another seat may replay a topic, or wants what this node's limits would skip in a
    /// first copy.
    /// </summary>
    public bool Replays(TopicName topic) =>
        !topic.IsInMemory && topics.Find(topic) is { Id: var id }
        && (Find(id) is not { Own: not null } terms || terms.MayBeReplayedByOthers
            || (facts.FirstCopies.ContainsKey(id)
                && terms.IsWantedBeyond(topics.LimitsOf(id)?.Sparing ?? default)));

    public async Task PrepareAsync(TopicRef topic, CancellationToken stop)
    {
        if (node.Options.HasSeatlessMembers && !topic.Name.IsInMemory)
        {
            // Nothing is skipped while the terms are unknown.
            await ((Task)ReadAsync(topic.Id, stop))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<TopicTerms> ReadAsync(TopicId topic, CancellationToken stop)
    {
        var rows = await _store.ReadTermsAsync(topic, stop).ConfigureAwait(false);
        return _terms[topic] = new(rows[topic], seats.View!);
    }

    /// <summary>Reads the terms of all topics of this seat, in one statement.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<Dictionary<TopicId, TopicTerms>> ReadAllAsync(CancellationToken stop)
    {
        var rows = await _store.ReadTermsAsync(topic: null, stop).ConfigureAwait(false);
        var all = rows.ToDictionary(
            topic => topic.Key, topic => _terms[topic.Key] = new(topic, seats.View!));
        foreach (var left in _terms.Keys.Where(topic => !all.ContainsKey(topic)))
        {
            _terms.TryRemove(left, out _);
            _measurements.TryRemove(left, out _);
        }

        return all;
    }

    public async Task<long> FindIdWindowStartAsync(long now, CancellationToken stop)
    {
        var unknown = new GossipRetentionOptions().MessageIdWindow;
        var window = (await ReadAllAsync(stop).ConfigureAwait(false)).Values
            .SelectMany(topic => topic.Others, (_, seat) => seat.Stored?.IdWindow ?? unknown)
            .Append(node.Options.Retention.MessageIdWindow).Max();
        return Math.Min(now, seats.View!.List.ServerTime) - (long)window.TotalMilliseconds;
    }

    public async Task<Signal.StorageMeasured> ApplyAsync(
        Signal.StorageMeasured measured, long jumps, CancellationToken stop)
    {
        var terms = await ReadAsync(measured.Topic, stop).ConfigureAwait(false);
        var holds = terms.Holds.ToList();
        var held = holds.Count == 0
            ? measured
            : measured.Keeping(log => holds.Min(hold => hold.FloorOf(log)));
        var isHeld = held.Ranges?.Any(log => log.Value != measured.Ranges![log.Key]) == true;
        _measurements[measured.Topic] = new(terms, isHeld, jumps);
        return held;
    }

    public async Task<ImmutableArray<Dot>> ClipAsync(
        TopicId topic, ImmutableArray<Dot> floors, CancellationToken stop)
    {
        TopicTerms terms;
        try
        {
            await _store.CheckClockAsync(stop).ConfigureAwait(false);
            terms = await ReadAsync(topic, stop).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The store reports its own faults, and the next sweep selects the entries again.
            return [];
        }

        if (seats.View!.IsCutOff(node.Now.Elapsed)
            || _measurements.GetValueOrDefault(topic) is not { } measured
            || (measured.Limits, measured.Jumps) != (terms.Limits, _store.Clock.Jumps)
            || terms.RestingHolds.Any(hold => !measured.Terms.RestingHolds.Any(known =>
                (known.Seat, known.Kind) == (hold.Seat, hold.Kind) && known.End <= hold.End)))
        {
            return [];
        }

        if (terms.Own?.Terms?.Find(HoldKind.Actors) is { } own
            && floors.Any(floor => floor.Seq > own.FloorOf(floor.Log)))
        {
            AwaitedSnapshots[topic] = true;
        }

        var holds = terms.Holds.Concat(terms.ActorHolds).ToList();
        return [.. floors.Select(Clip).Where(floor => floor.Seq > 1)];

        Dot Clip(Dot floor) =>
            new(floor.Log, holds.Select(hold => hold.FloorOf(floor.Log)).Append(floor.Seq).Min());
    }

    /// <summary>Returns the terms as they were last read; null if they never were.</summary>
    public TopicTerms? Find(TopicId topic) => _terms.GetValueOrDefault(topic);

    private sealed record Measurement(TopicTerms Terms, bool IsHeld, long Jumps)
    {
        public SharedLimits Limits { get; } = Terms.Limits;
    }
}
