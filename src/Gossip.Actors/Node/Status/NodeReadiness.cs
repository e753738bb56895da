using System.Collections.Immutable;

namespace Gossip.Actors.Node.Status;

/// <summary>
/// Lists why the node is not ready: a publish would fail, or its first catch-up has not ended.
/// </summary>
internal sealed class NodeReadiness(
    StoreAccess storage, SupervisedMachines machines, FileWatch files, DamagedEntries damaged,
    KeyRotationProcess rotation, NodeJobs jobs, TopicConditions conditions)
{
    /// <summary>A probe must be answered within two seconds, also by a busy process.</summary>
    private static readonly TimeSpan ServerWaitMax = TimeSpan.FromSeconds(1.5);

    private ImmutableList<Func<string?>> _hostChecks = [];

    /// <summary>The reasons that are known without testing the store.</summary>
    public ImmutableArray<string> Known => ReasonsWith(storage.Store.Fault);

    /// <summary>Those of the known reasons that do not end by themselves, as a catch-up does.
    /// </summary>
    public IEnumerable<string> Faults => FaultsWith(storage.Store.Fault);

    /// <summary>Adds a check that returns why the node's application is not ready, or null.
    /// </summary>
    public void AddHostCheck(Func<string?> check) =>
        ImmutableInterlocked.Update(ref _hostChecks, all => all.Add(check));

    /// <summary>Tests the store with a write, and returns all reasons.</summary>
    public async Task<ImmutableArray<string>> CheckAsync(CancellationToken stop)
    {
        string? fault = null;
        try
        {
            await storage.TryWriteAsync().WaitAsync(stop).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            fault = e.Message;
        }

        return ReasonsWith(fault);
    }

    /// <summary>Limits how long a probe waits for a database server, in real time.</summary>
    public CancellationTokenSource CreateProbeDeadline() =>
        storage.Features.Database?.Writer.HasServer == true
            ? new(ServerWaitMax, RealTime.Clock)
            : new();

    /// <summary>
    /// As <see cref="CheckAsync"/>, but answers at a deadline. A store whose test only waits behind
    /// other writes is ready, because leaving the load to other instances would overload them.
    /// </summary>
    public async Task<ImmutableArray<string>> ProbeAsync(
        CancellationToken deadline, CancellationToken stop)
    {
        var writer = storage.Features.Database?.Writer;
        var progress = writer?.Progress;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline, stop);
        try
        {
            return await CheckAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            var silence = writer?.Progress == progress
                ? "The database has not completed a write in time. Check its server, and whether "
                    + "another session has locked the node's tables."
                : null;
            return ReasonsWith(storage.Store.Fault ?? silence);
        }
    }

    private ImmutableArray<string> ReasonsWith(string? storeFault)
    {
        string[] ofHost = [.. _hostChecks.Select(check => check()).OfType<string>().Distinct()];
        var ofTopics = conditions.ReportReadiness(isHostReady: ofHost is []);
        return [.. FaultsWith(storeFault), .. ofTopics, .. ofHost];
    }

    private IEnumerable<string> FaultsWith(string? storeFault) => machines.Faults
        .Concat(new[]
        {
            storeFault,
            files.Fault,
            damaged.Fault,
            rotation.NotReady,
            jobs.IsNodeStopping ? "the node is stopping" : null,
        }.OfType<string>())
        .Distinct();
}
