using System.Collections.Concurrent;
using System.Reflection;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Runtime;

/// <summary>A store in memory in which a test can replace single calls.</summary>
public class ScriptedStore : DispatchProxy
{
    private readonly MemoryStore _store = new();

    /// <summary>
    /// By the name of a method, what runs instead of its next call. It is given the real call.
    /// </summary>
    public ConcurrentDictionary<string, Func<Func<object?>, object?>> Script { get; } = new();

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        return Script.TryRemove(targetMethod!.Name, out var replacement)
            ? replacement(Call)
            : Call();

        object? Call() =>
            targetMethod.Invoke(_store, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
