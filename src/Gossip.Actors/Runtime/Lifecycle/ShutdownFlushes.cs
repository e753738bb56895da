using System.Collections.Immutable;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Lets packages send what they still have queued, while a stopping node can read and publish. A
/// host that is only disposed of stops no hosted service, and may dispose of the node first.
/// Thread-safe.
/// </summary>
internal sealed class ShutdownFlushes(TimeProvider time)
{
    private ImmutableList<Func<CancellationToken, Task>> _flushes = [];
    private Lazy<Task<TimeSpan>>? _run;

    /// <summary>
    /// Tells the application's handlers to take no more work, without waiting. Their container
    /// may be disposed of already, so they would fail for as long as a flush takes.
    /// </summary>
    public event Action? Beginning;

    public void Announce() => Beginning?.Invoke();

    public void Add(Func<CancellationToken, Task> flush) =>
        ImmutableInterlocked.Update(ref _flushes, all => all.Add(flush));

    /// <summary>Runs all flushes side by side, once, and returns the time that they took.</summary>
    public Task<TimeSpan> RunAsync(TimeSpan limit)
    {
        Interlocked.CompareExchange(ref _run, new(() => FlushAllAsync(limit)), null);
        return _run.Value;
    }

    private async Task<TimeSpan> FlushAllAsync(TimeSpan limit)
    {
        if (_flushes.IsEmpty)
        {
            return TimeSpan.Zero;
        }

        Announce();
        var began = time.GetTimestamp();
        using var deadline =
            new CancellationTokenSource(limit > TimeSpan.Zero ? limit : TimeSpan.Zero, time);
        await Task.WhenAll(_flushes.Select(flush => flush(deadline.Token)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return time.GetElapsedTime(began);
    }
}
