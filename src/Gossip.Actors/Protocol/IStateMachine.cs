using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Reading of both clocks: monotonic time, and wall-clock time in Unix milliseconds.
/// </summary>
internal readonly record struct ClockReading(TimeSpan Elapsed, long UnixMilliseconds)
{
    /// <summary>The milliseconds that the node has added to its system clock.</summary>
    internal long Correction { get; init; }

    /// <summary>The reading of the system clock, which only comparisons of clocks may use.
    /// </summary>
    internal ClockReading Uncorrected => new(Elapsed, UnixMilliseconds - Correction);
}

/// <summary>A pure state machine. No clock, I/O, task or lock: same inputs, same effects.</summary>
internal interface IStateMachine
{
    void Handle(Signal signal, ClockReading now, Outbox outbox);
}

/// <summary>The effects of one step, in order.</summary>
internal sealed class Outbox
{
    private readonly List<Effect> _effects = [];

    public void Add(Effect effect) => _effects.Add(effect);

    public void Tell(Signal signal) => Add(new Effect.Tell(signal));

    public void Send(Link link, GossipMessage message) => Tell(new Signal.Send(link, message));

    public void After(TimeSpan delay, Signal signal) => Add(new Effect.After(delay, signal));

    /// <summary>The entry that is judged now, if any: refusals name it.</summary>
    public RefusedEntry? Judged { get; set; }

    public void Refuse(RefusalCode code, string detail) =>
        Add(new Effect.Refuse(code, detail) { Entry = Judged });

    public void Count(Counter counter, long amount = 1, string? label = null)
    {
        if (amount > 0)
        {
            Add(new Effect.Count(counter, amount) { Label = label });
        }
    }

    public Effect[] Drain()
    {
        Effect[] effects = [.. _effects];
        _effects.Clear();
        return effects;
    }
}

/// <summary>
/// Thrown when an invariant is broken: a bug in this node, never a peer's fault. The state machine
/// restarts.
/// </summary>
internal sealed class InvariantException(string message)
    : InvalidOperationException($"BUG! {message}")
{
    /// <summary>The id or the name of a topic that a store does not have.</summary>
    public object? UnknownTopic { get; init; }
}

/// <summary>Assertions that stay on in production, because they guard data.</summary>
internal static class Invariant
{
    /// <summary>Throws when the condition is false; only then formats the rule.</summary>
    public static void Holds(
        bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantMessageHandler rule)
    {
        if (!condition)
        {
            throw new InvariantException(rule.ToString());
        }
    }

    public static void Holds(bool condition, string rule)
    {
        if (!condition)
        {
            throw new InvariantException(rule);
        }
    }

    public static UnreachableException Unexpected(IStateMachine stateMachine, Signal signal) =>
        new(
            $"BUG! {stateMachine.GetType().Name} cannot handle {signal.GetType().Name}. See "
            + "Routing.");
}
