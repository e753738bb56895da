namespace Gossip.Crash;

/// <summary>What a <see cref="SeatRun"/> does to its three instances.</summary>
internal enum SeatFault
{
    /// <summary>They are replaced one by one.</summary>
    RollingDeployment,

    /// <summary>They are replaced together.</summary>
    DeploymentAtOnce,

    /// <summary>The service scales to one instance, to none, and back to three.</summary>
    ScaleToZero,

    /// <summary>All get SIGKILL, and one new instance has to keep their promises.</summary>
    KillOfAll,

    /// <summary>One gets SIGSTOP until it has lost its seat, and must then stop itself.</summary>
    Freeze,

    /// <summary>The database server ends without a shutdown, and recovers.</summary>
    DatabaseRestart,
}
