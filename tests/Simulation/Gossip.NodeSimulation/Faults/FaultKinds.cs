namespace Gossip.NodeSimulation;

/// <summary>The kinds of faults, and the groups of them for which promises have exceptions.
/// </summary>
[Flags]
internal enum FaultKinds
{
    None = 0,
    Partition = 1 << 0,
    Delay = 1 << 1,
    Stop = 1 << 2,
    Kill = 1 << 3,
    Pause = 1 << 4,
    Suspend = 1 << 5,
    Clock = 1 << 6,
    FullDisk = 1 << 7,
    SlowDisk = 1 << 8,
    Replacement = 1 << 9,
    Backup = 1 << 10,
    Image = 1 << 11,
    Clone = 1 << 12,
    SiteRemoval = 1 << 13,
    DatabaseCut = 1 << 14,
    DatabaseRestart = 1 << 15,
    DatabaseRestore = 1 << 16,
    DatabaseClock = 1 << 17,
    ScaleUp = 1 << 18,
    ListenerLoss = 1 << 19,
    DatabaseDrop = 1 << 20,
    Any = ~None,

    DatabaseOutage = DatabaseCut | DatabaseRestart | DatabaseDrop,

    /// <summary>The node's store refuses all writes.</summary>
    StoreFailure = FullDisk | DatabaseOutage,

    /// <summary>These also affect a machine that is added at the same location.</summary>
    OfLocation = Partition | Delay | DatabaseOutage | DatabaseRestore | DatabaseClock,

    /// <summary>The node's own work can take any time.</summary>
    Slowdown = Pause | Suspend | SlowDisk,

    /// <summary>The node's own work can fail or time out.</summary>
    Hindrance = Slowdown | StoreFailure,

    /// <summary>The instance itself works, and reaches its database.</summary>
    BetweenInstances = Partition | Delay | ScaleUp,

    /// <summary>A node forgets what it had stored.</summary>
    DiskLoss = Replacement | Backup | Image | Clone | DatabaseRestore,

    /// <summary>A log can get two histories, whose messages are then withdrawn.</summary>
    Fork = Image | Clone,
}
