using System.Collections.Concurrent;

namespace Gossip.Crash;

/// <summary>
/// Records what the instances have acknowledged, and what their handlers have received. It is in
/// the trial's process, so no fault touches it. Thread-safe.
/// </summary>
internal sealed class SeatLedger(SeatTimeline timeline)
{
    /// <summary>The messages that must be handled.</summary>
    private readonly ConcurrentDictionary<Delivery, Debt> _owed = [];

    private readonly ConcurrentDictionary<Delivery, Handling> _first = [];
    private readonly ConcurrentDictionary<Delivery, TimeSpan> _last = [];
    private readonly ConcurrentDictionary<string, double> _figures = [];
    private long _lastNumber;

    /// <summary>The calls that promised nothing, by their error.</summary>
    public ConcurrentDictionary<string, int> FailedCalls { get; } = [];

    /// <summary>How often a responder has started each request.</summary>
    public ConcurrentDictionary<long, int> Requests { get; } = [];

    public ConcurrentQueue<Sighting> Journaled { get; } = [];

    public IEnumerable<Delivery> Owed => _owed.Keys;

    public IEnumerable<Delivery> Handled => _first.Keys;

    /// <summary>Returns the number of a new message or key.</summary>
    public long NextNumber() => Interlocked.Increment(ref _lastNumber);

    /// <summary>Records that every group of the topic must handle a message.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="number">The number of the message.</param>
    /// <param name="began">When its call began, or null if no commit made the promise.</param>
    /// <param name="delay">How long it takes until the message is due.</param>
    public Delivery[] Owe(string topic, long number, TimeSpan? began, TimeSpan delay = default)
    {
        var debt = new Debt(SeatClock.Now + delay, began is { } time ? SeatCall.Since(time) : null);
        Delivery[] deliveries =
            [.. SeatLayout.ConsumersOf(topic).Select(group => new Delivery(group, topic, number))];
        Array.ForEach(deliveries, delivery => _owed[delivery] = debt);
        return deliveries;
    }

    /// <summary>Whether PostgreSQL may have lost the commit of a message that is owed.</summary>
    public bool MayBeLost(Delivery delivery) =>
        _owed[delivery].Call is { } call && timeline.MayBeLost(call);

    public void RecordHandling(Delivery delivery, Handling handling)
    {
        _last.AddOrUpdate(
            delivery, handling.Time, (_, other) => other < handling.Time ? handling.Time : other);
        if (!_first.TryAdd(delivery, handling))
        {
            Count("repeated_messages");
            _first.AddOrUpdate(
                delivery, handling, (_, other) => other.Time <= handling.Time ? other : handling);
        }
    }

    public Handling? FindFirst(Delivery delivery) => _first.GetValueOrDefault(delivery);

    public bool WasHandledAfter(Delivery delivery, TimeSpan time) =>
        _last.GetValueOrDefault(delivery) > time;

    public IEnumerable<Delivery> FindUnhandled(TimeSpan dueBy) => _owed
        .Where(owed => owed.Value.Due <= dueBy && !_first.ContainsKey(owed.Key))
        .Select(owed => owed.Key)
        .Where(delivery => !MayBeLost(delivery));

    public void RecordFailedCall(string reason) =>
        FailedCalls.AddOrUpdate(reason, 1, (_, count) => count + 1);

    public void Count(string figure, double amount = 1) =>
        _figures.AddOrUpdate(figure, amount, (_, sum) => sum + amount);

    public void RecordMax(string figure, double value) =>
        _figures.AddOrUpdate(figure, value, (_, other) => Math.Max(other, value));

    public SortedDictionary<string, double> CopyFigures() => new(
        _figures.ToDictionary(figure => figure.Key, figure => Math.Round(figure.Value, 2)),
        StringComparer.Ordinal);

    /// <summary>A message for the group of one service.</summary>
    internal readonly record struct Delivery(string Service, string Topic, long Number)
    {
        public override string ToString() => $"message {Number} of {Topic} for {Service}";
    }

    /// <summary>A successful run of a handler.</summary>
    internal sealed record Handling(TimeSpan Time, SeatInstance Instance);

    /// <summary>A message that has reached the topic actor of an instance.</summary>
    internal sealed record Sighting(
        long Number, long Position, bool IsReplay, TimeSpan Time, SeatInstance Instance);

    private sealed record Debt(TimeSpan Due, SeatCall? Call);
}
