using System.Collections.Immutable;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Lists why the node is not ready: a publish would fail, or its first catch-up has not ended.
/// </summary>
internal sealed class NodeReadiness(
    StoreAccess storage, SupervisedMachines machines, FileWatch files, DamagedEntries damaged,
    KeyRotationProcess rotation, Publisher publisher, TopicConditions conditions)
{
    /// <summary>The reasons that are known without testing the store.</summary>
    public ImmutableArray<string> Known => ReasonsWith(storage.Store.Fault);

    /// <summary>Those of the known reasons that do not end by themselves, as a catch-up does.
    /// </summary>
    public IEnumerable<string> Faults => FaultsWith(storage.Store.Fault);

    /// <summary>Returns why the application around the node is not ready, or null.</summary>
    public Func<string?> FindHostReason { get; set; } = () => null;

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

    private ImmutableArray<string> ReasonsWith(string? storeFault)
    {
        string[] ofHost = FindHostReason() is { } reason ? [reason] : [];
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
            storage.IsStopping || publisher.IsStopping ? "the node is stopping" : null,
        }.OfType<string>())
        .Distinct();
}
