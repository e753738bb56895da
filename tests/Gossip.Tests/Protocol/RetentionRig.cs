using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Protocol;

/// <summary>Retention over a store that the test describes, and two clocks that it sets.</summary>
public abstract class RetentionRig
{
    private protected static readonly TopicName News = new("news");
    private protected static readonly LogId Ann = new TestLog(News, 1).Id;
    private protected static readonly LogId Ben = new TestLog(News, 2).Id;
    private readonly Dictionary<TopicName, Segment[]> _stored = [];
    private readonly Outbox _outbox = new();
    private Retention _retention = null!;
    private TimeSpan _elapsed;

    /// <summary>How soon the next sweep comes.</summary>
    private protected TimeSpan Next { get; private set; }

    /// <summary>What the wall clock shows, in Unix milliseconds.</summary>
    private protected long Wall { get; set; } = 1_000_000;

    /// <summary>What it showed when the store last followed it; null for a new store.</summary>
    private protected long? Followed { get; set; }

    private protected string? Suspended { get; private set; }

    private protected List<NodeEvent> Events { get; } = [];

    private protected void Pass(TimeSpan time)
    {
        _elapsed += time;
        Wall += (long)time.TotalMilliseconds;
    }

    private protected void Begin(GossipRetentionOptions retention)
    {
        _retention = new(new() { Retention = retention });
        Tell(new Signal.Started());
        Assert.Single(Drain().OfType<Effect.After>());
    }

    private protected void Tell(Signal signal) =>
        _retention.Handle(signal, new(_elapsed, Wall), _outbox);

    /// <summary>What is stored of it is looked at when it is first swept.</summary>
    private protected void Carry(TopicName topic)
    {
        _stored.TryAdd(topic, []);
        Tell(new Signal.TopicCarried(TopicId.OfPublic(topic), topic));
        Drain();
    }

    /// <summary>All but the last segment of each log can go.</summary>
    private protected void Fill(TopicName topic, params Segment[] segments) => _stored[topic] =
    [
        .. segments.Select(s => s with
        {
            CanGo = segments.Any(other => other.Log == s.Log && other.Number > s.Number),
        }),
    ];

    /// <summary>A second reading of the clock, a minute later, agrees with the first.</summary>
    private protected void SettleClock()
    {
        Assert.Empty(Sweep());
        Pass(TimeSpan.FromMinutes(1));
    }

    /// <summary>The floors that one sweep raises.</summary>
    private protected List<Dot> Sweep()
    {
        Tell(new Signal.SweepDue());
        foreach (var asked in Drain().OfType<Effect.MeasureStorage>().ToArray())
        {
            var topic = _stored.Single(t => TopicId.OfPublic(t.Key) == asked.Topic);
            Tell(new Signal.StorageMeasured(asked.Topic, [.. topic.Value]));
        }

        var effects = Drain();
        Next = effects.OfType<Effect.After>().Select(a => a.Delay).SingleOrDefault();
        Suspended = effects.OfType<Effect.Show>().Select(s => s.View).OfType<StatusView.Stored>()
            .SingleOrDefault()?.Suspended;
        return [.. effects.OfType<Effect.Tell>().Select(t => t.Signal).OfType<Signal.Trim>()
            .SelectMany(t => t.Floors)];
    }

    /// <summary>What is asked of the store's clock is done at once.</summary>
    private Effect[] Drain()
    {
        var effects = _outbox.Drain();
        foreach (var (now, passedMax) in effects.OfType<Effect.FollowClock>())
        {
            var newest = _stored.Values.SelectMany(s => s).Select(s => s.Newest);
            var leap = ClockLeap.Between(
                Followed is { } last ? newest.Append(last).Max() : now,
                now,
                (long)passedMax.TotalMilliseconds);
            Followed = now;
            foreach (var (topic, segments) in _stored.ToArray())
            {
                _stored[topic] =
                    [.. segments.Select(s => s with { Newest = leap.Move(s.Newest) })];
            }

            Tell(new Signal.ClockFollowed(TimeSpan.FromMilliseconds(leap.By)));
            Events.AddRange(_outbox.Drain().OfType<Effect.RaiseEvent>().Select(h => h.Event));
        }

        return effects;
    }

    private protected static Segment Of(LogId log, long number, long bytes, long newest) =>
        new(log, number, 1, bytes, newest);
}
