namespace Gossip.NodeSimulation;

/// <summary>The state of a machine that its processes can observe, and that outlasts them.
/// </summary>
internal sealed class Hardware(string name, Disk disk)
{
    public string Name { get; } = name;

    public Disk Disk => disk;

    /// <summary>Machines in one location share their routes, and so their partitions.</summary>
    public string Location { get; init; } = name;

    /// <summary>How far the wall clock is ahead of the true time.</summary>
    public TimeSpan ClockError { get; set; }

    public int Reboots { get; set; }

    /// <summary>A machine without power does not even refuse connections.</summary>
    public bool HasPower { get; set; } = true;
}
