using System.Collections.Concurrent;
using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Diagnosis;

/// <summary>A store in memory that fails to write to some topics.</summary>
#pragma warning disable CA1852 // A proxy is a subtype, made at run time.
internal class FaultyStore : DispatchProxy
#pragma warning restore CA1852
{
    private readonly MemoryStore _store = new();

    /// <summary>What happens when something is written to a topic.</summary>
    public ConcurrentDictionary<TopicId, Exception> Faults { get; } = [];

    /// <summary>What a write to a topic waits for.</summary>
    public ConcurrentDictionary<TopicId, Task> Delays { get; } = [];

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        targetMethod!.Name == nameof(IEntryStore.CommitAsync)
            ? CommitAsync((TopicCommit)args![0]!, (long)args[1]!, (CancellationToken)args[2]!)
            : targetMethod.Invoke(_store, args);

    private async Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop)
    {
        await Delays.GetValueOrDefault(commit.Topic, Task.CompletedTask).WaitAsync(stop);
        await (Faults.TryGetValue(commit.Topic, out var fault)
            ? Task.FromException(fault)
            : _store.CommitAsync(commit, generation, stop));
    }
}
