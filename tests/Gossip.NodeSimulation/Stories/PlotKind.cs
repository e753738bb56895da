namespace Gossip.NodeSimulation;

/// <summary>The rare states that a <see cref="Plot"/> can lead to.</summary>
internal enum PlotKind
{
    /// <summary>All faults are random.</summary>
    None,

    /// <summary>A node is paused, asleep or down for some seconds, and has to catch up.</summary>
    Absence,

    /// <summary>A node is cut off, and crashes before it can send what it has written.</summary>
    Crash,

    /// <summary>A node is cut off for longer than others keep what it has missed.</summary>
    Outage,

    /// <summary>A node cannot store anything for a long time.</summary>
    StoreFailure,

    /// <summary>All nodes return to images, and write other messages in the same slots.</summary>
    Rollback,

    /// <summary>A node returns to an image, and an outdated peer confirms its log.</summary>
    Fork,

    /// <summary>After a fork, the author loses its disk while it republishes.</summary>
    InterruptedFork,
}
