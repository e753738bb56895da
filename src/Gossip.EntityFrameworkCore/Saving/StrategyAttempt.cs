using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.EntityFrameworkCore;

/// <summary>One run of the block that an execution strategy repeats after a failure.</summary>
internal sealed record StrategyAttempt(ExecutionStrategy Strategy, int Failures)
{
    /// <summary>Null outside such a block.</summary>
    public static StrategyAttempt? Current => ExecutionStrategy.Current is { } strategy
        ? new(strategy, FailuresOf(strategy).Count)
        : null;

    public bool Repeats(StrategyAttempt? earlier) =>
        earlier?.Strategy == Strategy && earlier.Failures < Failures;

    /// <summary>Reads a protected property, which is part of the API of EF Core.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ExceptionsEncountered")]
    private static extern List<Exception> FailuresOf(ExecutionStrategy strategy);
}
