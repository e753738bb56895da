using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Worker;

/// <summary>Publishes one message after the other at a low rate, and times each call.</summary>
internal sealed class SteadyPublisher : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<double> _milliseconds = [];
    private readonly Task _running;
    private int _acknowledged;

    /// <param name="publish">Publishes the message with a number, counted from 0.</param>
    public SteadyPublisher(Func<int, Task> publish) => _running = Task.Run(() => RunAsync(publish));

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>
    /// Reports the calls since the last report. It first waits for the call that is running, so
    /// that a pause is counted in the phase that caused it.
    /// </summary>
    public async Task<JsonObject> ReportAsync()
    {
        var before = Acknowledged;
        while (Acknowledged == before && !_running.IsCompleted)
        {
            await Task.Delay(Interval, TimeProvider.System);
        }

        if (_running.IsFaulted)
        {
            await _running;
        }

        lock (_gate)
        {
            double[] sorted = [.. _milliseconds.DefaultIfEmpty().Order()];
            _milliseconds.Clear();
            return new()
            {
                ["pause_ms_max"] = Math.Round(sorted[^1], 1),
                ["p99_ms"] = Math.Round(sorted[(int)(0.99 * sorted.Length)], 1),
            };
        }
    }

    /// <summary>Waits for the call that is running, and makes no further one.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public void Dispose() => _stop.Dispose();

    private async Task RunAsync(Func<int, Task> publish)
    {
        while (!_stop.IsCancellationRequested)
        {
            var start = TimeProvider.System.GetTimestamp();
            await publish(_acknowledged);
            lock (_gate)
            {
                _milliseconds.Add(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);
            }

            Interlocked.Increment(ref _acknowledged);
            await Task.Delay(Interval, TimeProvider.System);
        }
    }
}
