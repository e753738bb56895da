using System.Collections.Immutable;

namespace Gossip.Crash;

/// <summary>Starts and stops the instances of a <see cref="SeatRun"/>, as an orchestrator does.
/// </summary>
internal sealed class SeatService(
    string folder, string database, SeatLedger ledger, Action<string> note) : IAsyncDisposable
{
    private volatile ImmutableList<SeatInstance> _all = [];

    public NodeLog Log { get; } = new();

    public IReadOnlyList<SeatInstance> All => _all;

    public SeatInstance[] Running => [.. _all.Where(instance => !instance.Exit.IsCompleted)];

    /// <summary>Those that get load. It continues during a shutdown, to race with it.</summary>
    public SeatInstance[] Serving =>
        [.. Running.Where(instance => instance.Ready.IsCompleted && !instance.IsFrozen)];

    public int InstancesMax { get; private set; }

    /// <summary>Starts instances at once, and returns when all are ready.</summary>
    public async Task StartAsync(int count, CancellationToken stop)
    {
        SeatInstance[] started =
        [
            .. Enumerable.Range(_all.Count + 1, count)
                .Select(number => new SeatInstance(number, folder, database, ledger, Log)),
        ];
        _all = _all.AddRange(started);
        InstancesMax = Math.Max(InstancesMax, Running.Length);
        foreach (var instance in started)
        {
            await UntilAsync(
                () => instance.Ready.IsCompleted ? null : $"{instance} is not ready", stop);
            note($"{instance} was ready after {(await instance.Ready).TotalSeconds:F1} s");
        }
    }

    public async Task StopAsync(IReadOnlyList<SeatInstance> instances, CancellationToken stop)
    {
        await Task.WhenAll(instances.Select(instance => instance.TerminateAsync()));
        foreach (var instance in instances)
        {
            await ExpectExitAsync(instance, code: 0, stop);
        }
    }

    public async Task ExpectExitAsync(SeatInstance instance, int code, CancellationToken stop)
    {
        await UntilAsync(() => instance.Exit.IsCompleted ? null : $"{instance} still runs", stop);
        if (await instance.Exit is var actual && actual != code)
        {
            throw new SeatTrialException($"{instance} has ended with code {actual}, not {code}");
        }

        note($"{instance} has ended");
    }

    /// <summary>Waits until a function finds nothing. No instance may end by itself meanwhile.
    /// </summary>
    public async Task UntilAsync(Func<Task<string?>> findUnmet, CancellationToken stop)
    {
        for (var deadline = ledger.Now + SeatRun.Deadline; await findUnmet() is { } unmet;)
        {
            if (_all.Find(each => each.Exit.IsCompleted && !each.IsDoomed) is { } ended)
            {
                throw new SeatTrialException($"{ended} has ended with code {await ended.Exit}");
            }

            if (ledger.Now > deadline)
            {
                throw new SeatTrialException($"after {SeatRun.Deadline}, {unmet}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, stop);
        }
    }

    public Task UntilAsync(Func<string?> findUnmet, CancellationToken stop) =>
        UntilAsync(() => Task.FromResult(findUnmet()), stop);

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_all.Select(instance => instance.DisposeAsync().AsTask()));
}
