namespace Gossip.FusionCache.Tests.Differential;

internal enum Verb
{
    Set,
    Remove,
    Expire,
    RemoveByTag,
    Clear,
    ClearWithFailSafe,
    GetOrSet,
    GetOrSetFailing,
    TryGet,
    GetOrDefault,
    TryGetThenSet,
}

internal enum Api
{
    Asynchronous,
    Synchronous,
    Hybrid,
}

internal enum Ending
{
    Stopped,
    Disposed,
    NeverStarted,
}

/// <summary>A call of a cache. It is awaited if it waits for the backplane.</summary>
internal sealed record Call(Verb Verb, int Key, int Value, Api Api, bool IsAwaited);

internal abstract record Step;

/// <summary>One instance makes these calls at the same time, for different keys.</summary>
internal sealed record Calls(int Instance, Call[] All) : Step
{
    public override string ToString() => $"{Instance}: {All.Length} like {All[0]}";
}

/// <summary>An instance warms its cache. Another may remove a key before the host starts.</summary>
internal sealed record Start(int Instance, Call[] WarmUp, Calls? Meanwhile) : Step;

internal sealed record Stop(int Instance, Ending Ending) : Step;

/// <summary>A new instance makes one change, and ends at once.</summary>
internal sealed record Job(int Instance, Call Change, Ending Ending) : Step;

internal sealed record Script(int Seed, bool IsShared, bool HasFailSafe, IReadOnlyList<Step> Steps);
