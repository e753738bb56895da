namespace Gossip.Crash;

/// <summary>A kind of fault. When it is over, each service has its usual size again.</summary>
internal sealed record SeatFault(string Name, Func<SeatStage, Task> PerformAsync)
{
    private const int OverlapMax = 3;

    public static readonly SeatFault Upgrade = new("upgrade", DeploymentFaults.UpgradeAsync);

    public static readonly IReadOnlyList<SeatFault> Usual =
    [
        new("kill", DeploymentFaults.KillAsync),
        new("kill-all", DeploymentFaults.KillAllAsync),
        new("rolling", DeploymentFaults.RollAsync),
        new("replace-all", DeploymentFaults.ReplaceAllAsync),
        new("scale-to-zero", DeploymentFaults.ScaleToZeroAsync),
        new("short-freeze", FreezeFaults.FreezeBrieflyAsync),
        new("long-freeze", FreezeFaults.FreezeBeyondLeaseAsync) { RunsAlone = true },
        new("lost-seat", FreezeFaults.LoseSeatAsync),
        new("lone-freeze", FreezeFaults.FreezeAloneAsync) { RunsAlone = true },
        new("commit-freeze", CommitFreezeFault.PerformAsync)
        {
            RunsAlone = true,
            Applies = settings => settings.Builds == SeatBuilds.Current,
        },
        new("slow-start", FreezeFaults.StartSlowlyAsync),
        new("stale-sessions", FreezeFaults.LeaveStaleSessionsAsync),
        new("slow-links", LinkFaults.SlowDownAsync),
        new("blocked-links", LinkFaults.BlockAsync),
        new("stale-seat", LinkFaults.IsolateStaleSeatAsync),
        new("restart", stage => ServerFaults.RestartAsync(stage, 0, 3)),
        new("long-restart", stage => ServerFaults.RestartAsync(stage, 40, 45)),
        new("service-restore", ServiceRestoreFault.PerformAsync)
        {
            RunsAlone = true,
            Applies = settings =>
                settings is { Databases: SeatDatabases.Separate, Builds: SeatBuilds.Current },
        },
    ];

    /// <summary>The faults of a managed database. A <see cref="SeatRecovery"/> follows each.
    /// </summary>
    public static readonly IReadOnlyList<SeatFault> Managed =
    [
        new("failover", FailoverFaults.FailOverAsync) { RunsAlone = true },
        new("lossy-failover", FailoverFaults.LoseCommitsAsync) { RunsAlone = true },
        new("read-only", FailoverFaults.TurnReadOnlyAsync) { RunsAlone = true },
        new("silent-sockets", ConnectionFaults.SilenceSocketsAsync) { RunsAlone = true },
        new("silent-server", ConnectionFaults.SilenceServerAsync) { RunsAlone = true },
        new("full-server", ConnectionFaults.FillServerAsync) { RunsAlone = true },
        new("clean-restore", RestoreFault.CleanAsync) { RunsAlone = true },
        new("drop-and-restore", RestoreFault.DropAsync) { RunsAlone = true },
    ];

    public static readonly IReadOnlyList<SeatFault> All = [.. Usual, .. Managed];

    public bool RunsAlone { get; init; }

    /// <summary>Whether a trial with these settings can have this fault.</summary>
    public Predicate<SeatSettings> Applies { get; init; } = _ => true;

    /// <summary>
    /// Returns endless rounds of overlapping faults. Each kind occurs once before any is repeated.
    /// </summary>
    public static IEnumerable<SeatFault[]> Plan(IEnumerable<SeatFault> faults, Random random)
    {
        for (var kinds = faults.ToArray(); kinds.Length > 0;)
        {
            random.Shuffle(kinds);
            for (var next = 0; next < kinds.Length;)
            {
                var size = random.Next(2, OverlapMax + 1);
                SeatFault[] round = kinds[next].RunsAlone
                    ? [kinds[next]]
                    : [.. kinds.Skip(next).Take(size).TakeWhile(fault => !fault.RunsAlone)];
                next += round.Length;
                yield return round;
            }
        }
    }
}
