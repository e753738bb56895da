using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The last readable position of each topic. Readers keep their own position and read from the
/// store, so a slow one costs nothing and delays no other.
/// </summary>
internal sealed class DeliveryWatermarks
{
    private readonly ConcurrentDictionary<TopicId, Mark> _marks = new();
    private volatile bool _isStopped;

    public void Advance(TopicId topic, long position) =>
        _marks.GetOrAdd(topic, _ => new()).Advance(position);

    /// <summary>
    /// Completes at the next change. Take this task before you look, so that no change is missed.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown: the topic was left.</exception>
    public Task NextMove(TopicId topic) => _marks.GetOrAdd(topic, _ => new()).Moved;

    /// <summary>Ends all waits in a topic with an error, until its next start.</summary>
    public void Leave(TopicId topic) => _marks.GetOrAdd(topic, _ => new()).Leave();

    /// <summary>Wakes all readers of a topic, because readable entries were removed.</summary>
    public void Disturb(TopicId topic) => _marks.GetOrAdd(topic, _ => new()).Disturb();

    /// <summary>Number of <see cref="Disturb"/> calls since the node started.</summary>
    public long DisturbancesOf(TopicId topic) =>
        _marks.GetValueOrDefault(topic)?.Disturbances ?? 0;

    public void CountErasure(TopicId topic) => _marks.GetOrAdd(topic, _ => new()).CountErasure();

    /// <summary>Grows after each erasure or withdrawal, for a reader that reads ahead.</summary>
    public long RemovalsOf(TopicId topic) =>
        _marks.GetValueOrDefault(topic) is { } mark ? mark.Disturbances + mark.Erasures : 0;

    /// <summary>Grows whenever the store has lost recent writes of a topic.</summary>
    public long LossesOf(TopicId topic) => GapsOf(topic).Last;

    /// <summary>The last position of a topic that can be read.</summary>
    public long Of(TopicId topic) => _marks.GetValueOrDefault(topic)?.Position ?? 0;

    /// <summary>The last position that a topic had when this node first loaded it.</summary>
    public long InitialOf(TopicId topic) => _marks.GetValueOrDefault(topic)?.Initial ?? 0;

    /// <summary>Records the loaded position, unless the topic's actor has only restarted.</summary>
    public void RecordInitial(TopicId topic, long position) =>
        _marks.GetOrAdd(topic, _ => new()).Initial ??= position;

    /// <summary>Records the positions that a topic skips, before the topic is read.</summary>
    public void SetGaps(TopicId topic, IntervalSet gaps) =>
        _marks.GetOrAdd(topic, _ => new()).Start(gaps);

    /// <summary>Records further positions that a running topic skips.</summary>
    public void AddGap(TopicId topic, SeqRange gap) => SetGaps(topic, GapsOf(topic).Add(gap));

    /// <summary>
    /// If a position comes from a history that the store has lost, returns the last position before
    /// the loss; otherwise null. The last position of a gap was never given out, and a reader may
    /// name it to read the first entry after the gap.
    /// </summary>
    public long? LastBeforeLoss(TopicId topic, long position)
    {
        foreach (var gap in GapsOf(topic))
        {
            if (position >= gap.First && position < gap.Last)
            {
                return gap.First - 1;
            }
        }

        return null;
    }

    /// <summary>Counts the positions above one and up to another that are in no gap.</summary>
    public long CountBetween(TopicId topic, long after, long last) =>
        last > after ? last - after - GapsOf(topic).Within(after + 1, last).Slots : 0;

    /// <summary>Ends all waits with an error, because the node stops.</summary>
    public void Stop()
    {
        _isStopped = true;
        foreach (var mark in _marks.Values)
        {
            mark.Wake();
        }
    }

    /// <summary>Completes once something after this position can be read.</summary>
    /// <exception cref="GossipException">stopped, topic-unknown.</exception>
    public async Task WaitBeyondAsync(TopicId topic, long position, CancellationToken stop)
    {
        var mark = _marks.GetOrAdd(topic, _ => new());
        while (true)
        {
            var moved = mark.Moved;
            if (mark.Position > position)
            {
                return;
            }

            if (_isStopped)
            {
                throw CallErrors.Stopped;
            }

            await moved.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private IntervalSet GapsOf(TopicId topic) =>
        _marks.GetValueOrDefault(topic)?.Gaps ?? IntervalSet.Empty;

    private sealed class Mark
    {
        private readonly Pulse _moved = new();
        private long _position;
        private long _disturbances;
        private long _erasures;
        private volatile bool _isLeft;

        public IntervalSet Gaps { get; private set; } = IntervalSet.Empty;

        public long? Initial { get; set; }

        public long Disturbances => Interlocked.Read(ref _disturbances);

        public long Erasures => Interlocked.Read(ref _erasures);

        public Task Moved =>
            _moved.Next is var next && !_isLeft ? next : throw CallErrors.TopicLeft;

        public long Position => Interlocked.Read(ref _position);

        public void Advance(long position)
        {
            // Only the topic's actor writes; after a restart it may repeat earlier positions.
            if (position > Position)
            {
                Interlocked.Exchange(ref _position, position);
                _moved.Beat();
            }
        }

        public void Start(IntervalSet gaps) => (Gaps, _isLeft) = (gaps, false);

        public void Leave()
        {
            (_isLeft, Initial) = (true, null);
            Interlocked.Exchange(ref _position, 0);
            Disturb();
        }

        public void CountErasure()
        {
            Interlocked.Increment(ref _erasures);
            Wake();
        }

        public void Wake() => _moved.Beat();

        public void Disturb()
        {
            Interlocked.Increment(ref _disturbances);
            Wake();
        }
    }
}
