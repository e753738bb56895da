using Gossip.Host.Output;

namespace Gossip.Host.Demo;

/// <summary>
/// Reports the demo's steps on standard error, one a line. While the number of acknowledged lines
/// grows, it is updated in place on a terminal, and printed every two seconds elsewhere.
/// </summary>
internal sealed class DemoProgress(Terminal terminal, LineOutcomes outcomes, TimeProvider time)
{
    private static readonly TimeSpan LiveInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PlainInterval = TimeSpan.FromSeconds(2);

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _gate = new();
    private long _shown;

    public TimeSpan Elapsed => time.GetElapsedTime(_started);

    public void Say(string step)
    {
        lock (_gate)
        {
            if (Terminal.IsLive)
            {
                terminal.Live("");
            }

            terminal.Note($"{Elapsed.TotalSeconds,6:F1} s  {step}");
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(
            Terminal.IsLive ? LiveInterval : PlainInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stop))
            {
                Count();
            }
        }
        catch (OperationCanceledException)
        {
            // The demo has ended.
        }
    }

    private void Count()
    {
        var acknowledged = outcomes.Acknowledged;
        if (acknowledged == _shown)
        {
            return;
        }

        _shown = acknowledged;
        var count = $"{acknowledged} of {outcomes.Count} lines acknowledged";
        if (!Terminal.IsLive)
        {
            Say(count);
            return;
        }

        lock (_gate)
        {
            terminal.Live($"gossip: {Elapsed.TotalSeconds,6:F1} s  {count}");
        }
    }
}
