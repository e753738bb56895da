using System.Runtime.CompilerServices;
using Gossip.Actors;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Gives every open dashboard the views of one node: one look for all of them, about once a second,
/// and none while nobody reads. A slow reader skips views, so nothing is queued for it.
/// </summary>
internal sealed class DashboardFeed(GossipNode node, TimeProvider time)
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);

    // A look at thousands of topics takes long: the pauses keep it to a twentieth of a processor.
    // Of the last two looks the quicker counts, since the first of all is slow.
    private const int PauseFactor = 20;

    private readonly Lock _gate = new();
    private readonly RecentEvents _events = new(time);
    private int _readers;
    private CancellationTokenSource _looking = new();
    private DashboardView? _latest;
    private TaskCompletionSource<DashboardView> _next = NewSource();

    /// <summary>Returns the latest view, then each new one, until cancelled.</summary>
    public async IAsyncEnumerable<DashboardView> ReadAsync(
        [EnumeratorCancellation] CancellationToken stop)
    {
        Enter();
        try
        {
            DashboardView? seen = null;
            while (true)
            {
                seen = await After(seen).WaitAsync(stop);
                yield return seen;
            }
        }
        finally
        {
            Leave();
        }
    }

    private void Enter()
    {
        lock (_gate)
        {
            if (_readers++ == 0)
            {
                (_latest, _next, _looking) = (null, NewSource(), new());
                var stop = _looking.Token;
                _ = Task.Run(() => RunAsync(stop), stop);
            }
        }
    }

    private void Leave()
    {
        CancellationTokenSource? unread;
        lock (_gate)
        {
            unread = --_readers == 0 ? _looking : null;
        }

        unread?.Cancel();
    }

    private Task<DashboardView> After(DashboardView? seen)
    {
        lock (_gate)
        {
            return _latest is { } latest && latest != seen ? Task.FromResult(latest) : _next.Task;
        }
    }

    private void Show(DashboardView view)
    {
        lock (_gate)
        {
            _latest = view;
            _next.TrySetResult(view);
            _next = NewSource();
        }
    }

    /// <summary>Looks again and again; a failure ends the streams of all readers.</summary>
    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            _ = ListenAsync(stop);
            var look = new NodeLook(node, _events, new(node), time);
            var before = TimeSpan.Zero;
            while (true)
            {
                var began = time.GetTimestamp();
                Show(await look.TakeAsync(stop));
                var took = time.GetElapsedTime(began);
                await Task.Delay(PauseAfter(took < before ? took : before), time, stop);
                before = took;
            }
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            lock (_gate)
            {
                _next.TrySetException(e);
            }
        }
        catch (OperationCanceledException)
        {
            // The last reader has gone.
        }
    }

    internal static TimeSpan PauseAfter(TimeSpan look) =>
        TimeSpan.FromTicks(Math.Clamp(PauseFactor * look.Ticks, PauseMin.Ticks, PauseMax.Ticks));

    private async Task ListenAsync(CancellationToken stop)
    {
        await foreach (var happened in node.WatchAsync(stop))
        {
            _events.Add(happened);
        }
    }

    private static TaskCompletionSource<DashboardView> NewSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
