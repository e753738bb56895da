using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Fitness;

/// <summary>
/// A store in memory whose node shows its entries to peers, but serves none until it is released.
/// </summary>
#pragma warning disable CA1852 // A proxy is a subtype, made at run time.
internal class WithholdingStore : DispatchProxy
#pragma warning restore CA1852
{
    private readonly MemoryStore _inner = new();
    private readonly TaskCompletionSource _released =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IEntryStore Store => (IEntryStore)this;

    public static WithholdingStore Open() =>
        (WithholdingStore)Create<IEntryStore, WithholdingStore>();

    public void Release() => _released.TrySetResult();

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var result = targetMethod!.Invoke(_inner, args);
        return targetMethod.Name == nameof(IEntryStore.ReadAsync)
            && result is Task<System.Collections.Immutable.ImmutableArray<Entry>> entries
                ? AfterReleaseAsync(entries)
                : result;
    }

    private async Task<T> AfterReleaseAsync<T>(Task<T> read)
    {
        await _released.Task;
        return await read;
    }
}
