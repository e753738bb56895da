using System.Threading.Channels;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Peers;

/// <summary>
/// Notices that the process was paused, and holds input back until the node knows what clients did
/// at other nodes meanwhile. Input that has waited in a socket must not beat that. Thread-safe.
/// </summary>
internal sealed class PauseWatch(ListenerContext context, SessionHandover handover)
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Few clients give up sooner, and a false alarm only delays input briefly.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1.5);

    /// <summary>The time in which the sockets show what has arrived, and who has left.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan SettleTimeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Channel<Pause> _detected = Channel.CreateBounded<Pause>(1);
    private volatile Tick? _tick;
    private volatile Pause? _pause;

    /// <summary>Whether a client's silence may be this node's own.</summary>
    public bool HidesInput => Check() is not null
        || (_pause is { } last && context.Time.GetElapsedTime(last.EndedAt) < SettleTimeMax);

    /// <summary>Returns the pause from which the node is recovering, or null.</summary>
    public Pause? Check()
    {
        if (_tick is not { } last || last.Age(context.Time) >= TickInterval / 2)
        {
            Advance();
        }

        return _pause is { HasEnded: false } pause ? pause : null;
    }

    /// <summary>Returns a pause from which the node had not recovered at a timestamp, or null.
    /// </summary>
    public Pause? CheckSince(long timestamp) =>
        Check() ?? (_pause is { } last && last.EndedAt > timestamp ? last : null);

    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var pause in _detected.Reader.ReadAllAsync(stop).ConfigureAwait(false))
        {
            try
            {
                // After a long pause, the peers must connect again as they do after a start.
                var options = context.Options;
                var timeout = options.StartTimeout + options.HandoverTimeout;
                await Task.WhenAll(handover.CatchUpAsync(timeout, stop), SettleAsync(pause, stop))
                    .ConfigureAwait(false);
            }
            finally
            {
                pause.End(context.Time.GetTimestamp());
            }
        }
    }

    private void Advance()
    {
        var time = context.Time;
        var now = new Tick(time.GetTimestamp(), time.GetUtcNow(), context.Now);
        using var scope = _gate.EnterScope();
        if (_tick is { } last && last.Age(time) > PauseMin
            && _pause is not { HasEnded: false })
        {
            // The process ran for up to one interval after the tick, and its writes took a moment.
            _pause = new(last.Corrected + (2 * TickInterval));
            _detected.Writer.TryWrite(_pause);
        }

        _tick = now;
    }

    /// <summary>Waits until no further connections turn up with input.</summary>
    private async Task SettleAsync(Pause pause, CancellationToken stop)
    {
        var start = context.Time.GetTimestamp();
        int before;
        do
        {
            before = pause.Waiters;
            await Task.Delay(SettleTime, context.Time, stop).ConfigureAwait(false);
        }
        while (pause.Waiters > before && context.Time.GetElapsedTime(start) < SettleTimeMax);
    }

    /// <summary>A pause, which counts as ended once the node has caught up.</summary>
    internal sealed class Pause(DateTimeOffset since)
    {
        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private int _waiters;

        /// <summary>About when the pause began.</summary>
        public DateTimeOffset Since => since;

        public int Waiters => Volatile.Read(ref _waiters);

        public bool HasEnded => _ended.Task.IsCompleted;

        public long EndedAt { get; private set; }

        public Task WaitAsync(CancellationToken stop)
        {
            Interlocked.Increment(ref _waiters);
            return _ended.Task.WaitAsync(stop);
        }

        public void End(long timestamp)
        {
            EndedAt = timestamp;
            _ended.SetResult();
        }
    }

    private sealed record Tick(long Timestamp, DateTimeOffset Clock, DateTimeOffset Corrected)
    {
        /// <summary>A machine that sleeps stops only the monotonic clock.</summary>
        public TimeSpan Age(TimeProvider time) => TimeSpan.FromTicks(
            Math.Max(time.GetElapsedTime(Timestamp).Ticks, (time.GetUtcNow() - Clock).Ticks));
    }
}
