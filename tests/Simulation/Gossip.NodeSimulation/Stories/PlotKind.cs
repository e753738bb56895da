namespace Gossip.NodeSimulation;

/// <summary>The rare states that a <see cref="Plot"/> can lead to.</summary>
internal enum PlotKind
{
    /// <summary>A node is cut off for half a minute. Later it is paused, and then down.</summary>
    Absences,

    /// <summary>A node is cut off for longer than others keep what it has missed.</summary>
    Outage,

    /// <summary>
    /// A node cannot store anything for a long time. Later it is cut off, and crashes before it can
    /// send what it has written.
    /// </summary>
    Failures,

    /// <summary>A node's clock is behind and later ahead. The node restarts meanwhile.</summary>
    WrongClock,

    /// <summary>All nodes return to images, and write other messages in the same slots.</summary>
    Rollback,

    /// <summary>
    /// A node returns to an image, and an outdated peer confirms its log. Sometimes the node then
    /// loses its disk while it republishes. Seats cannot fork, so there a seat becomes vacant.
    /// </summary>
    Fork,
}
