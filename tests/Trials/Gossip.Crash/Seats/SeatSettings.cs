namespace Gossip.Crash;

/// <summary>What a <see cref="SeatRun"/> does.</summary>
internal sealed record SeatSettings(int Seed)
{
    /// <summary>For how long new rounds of faults begin. A round that has begun is finished.
    /// </summary>
    public TimeSpan Duration { get; init; }

    /// <summary>Rounds also continue until so many faults were performed.</summary>
    public int FaultsMin { get; init; }

    public IReadOnlyList<SeatFault> Faults { get; init; } = SeatFault.Usual;

    /// <summary>Whether the instances need a database like that of a provider.</summary>
    public bool IsManaged => Faults.Intersect(SeatFault.Managed).Any();

    public SeatBuilds Builds { get; init; }

    public SeatRoutes Routes { get; init; }

    public SeatDatabases Databases { get; init; }

    /// <summary>How long the audit waits for a promise while nothing is disturbed.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Divides the rate of the calls, for a machine that cannot keep up.</summary>
    public int Slowdown { get; init; } = 1;

    /// <summary>Without it, the lateness beside a frozen instance is only reported.</summary>
    public TimeSpan? LatenessMax { get; init; }

    /// <summary>Whether the probes of the instances are asked, which adds to the load.</summary>
    public bool UsesProbes { get; init; }

    /// <summary>Without it, the time that the probes take is only reported.</summary>
    public TimeSpan? ProbeTimeMax { get; init; }
}

/// <summary>The code that the instances run.</summary>
internal enum SeatBuilds
{
    Current,

    /// <summary>The last release, to find out whether a fault is new.</summary>
    Release,

    /// <summary>The last release, until a rolling deployment has replaced it.</summary>
    Upgrade,
}

/// <summary>Where the services have their seats and their tables.</summary>
internal enum SeatDatabases
{
    Shared,

    /// <summary>Each has its own database, and a copy of one runs beside them.</summary>
    Separate,
}

/// <summary>How the instances can reach each other while there is no fault.</summary>
internal enum SeatRoutes
{
    /// <summary>Directly. While a fault blocks the routes, they connect through the database.
    /// </summary>
    All,

    /// <summary>Only through the database.</summary>
    None,

    /// <summary>Every other instance cannot be dialed, so most pairs have one direction.</summary>
    OneWay,

    /// <summary>Only directly, so a fault that blocks the routes is a partition.</summary>
    NoLink,
}
