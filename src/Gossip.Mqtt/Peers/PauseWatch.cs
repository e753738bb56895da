using System.Threading.Channels;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;

namespace Gossip.Mqtt.Peers;

/// <summary>
/// Holds input back after a pause of the process, until the node knows what clients did at other
/// nodes meanwhile. Input that has waited in a socket must not beat that. Thread-safe.
/// </summary>
internal sealed class PauseWatch(ListenerContext context, SessionHandover handover)
{
    /// <summary>Checks at this interval tell the node more exactly when a pause began.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The time in which the sockets show what has arrived, and who has left.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan SettleTimeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Channel<Pause> _detected = Channel.CreateBounded<Pause>(1);
    private readonly ProcessPause? _beforeStart = context.LastPause;
    private volatile Pause? _pause;

    /// <summary>Whether a client's silence may be this node's own.</summary>
    public bool HidesInput => Check() is not null
        || (_pause is { } last && context.Time.GetElapsedTime(last.EndedAt) < SettleTimeMax);

    /// <summary>Returns the pause from which the node is recovering, or null.</summary>
    public Pause? Check()
    {
        if (context.LastPause is { } last && last != (_pause?.Cause ?? _beforeStart))
        {
            Begin(last);
        }

        return _pause is { HasEnded: false } pause ? pause : null;
    }

    /// <summary>Returns a pause from which the node had not recovered at a timestamp, or null.
    /// </summary>
    public Pause? CheckSince(long timestamp) =>
        Check() ?? (_pause is { } last && last.EndedAt > timestamp ? last : null);

    /// <summary>Catches up after each pause, and ends it.</summary>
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

    /// <summary>Ends all pauses from now on at once, because connections can outlast the job.
    /// </summary>
    public async Task CloseAsync()
    {
        _detected.Writer.Complete();
        await foreach (var pause in _detected.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            pause.End(context.Time.GetTimestamp());
        }
    }

    /// <summary>A pause during the recovery from another one begins after that recovery.</summary>
    private void Begin(ProcessPause found)
    {
        using var scope = _gate.EnterScope();
        if (found != _pause?.Cause && _pause is not { HasEnded: false })
        {
            _pause = new(found);
            if (!_detected.Writer.TryWrite(_pause))
            {
                _pause.End(context.Time.GetTimestamp());
            }
        }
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
    internal sealed class Pause(ProcessPause cause)
    {
        private readonly TaskCompletionSource _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        private int _waiters;

        public ProcessPause Cause => cause;

        /// <summary>
        /// About when the pause began. The process ran for up to one interval after it was last
        /// seen, and its writes took a moment.
        /// </summary>
        public DateTimeOffset Since => cause.BeganAt + (2 * TickInterval);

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
}
