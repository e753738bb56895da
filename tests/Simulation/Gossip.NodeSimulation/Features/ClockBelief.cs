using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>How wrong the clock of a node is at one moment, and what the node says of it.</summary>
internal sealed record ClockBelief(DateTimeOffset TrueTime, TimeSpan RawError, ClockStatus Status)
{
    /// <summary>Nodes trust a clock that differs from theirs by no more than this.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(30);

    /// <summary>The error that remains after the node's correction.</summary>
    public TimeSpan Error => RawError + Status.Correction;

    /// <summary>The time that the node must use for new deadlines and versions.</summary>
    public DateTimeOffset Time => TrueTime + Error;

    /// <summary>The time that the node must use for expiry.</summary>
    public DateTimeOffset EarliestTime => Time - Status.Uncertainty;

    public bool IsCorrected => Status.Correction != TimeSpan.Zero;

    /// <summary>Call it in the process of the instance.</summary>
    public static ClockBelief Read(Instance instance) => new(
        instance.Process.Loop.TrueTime, instance.Machine.Hardware.ClockError, instance.Node.Clock);
}
