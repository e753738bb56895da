namespace Gossip.Crash;

/// <summary>The figures of a <see cref="ContainerRun"/> that has passed. Thread-safe.</summary>
internal sealed class ContainerReport(string workload)
{
    private readonly Lock _lock = new();

    public string Workload => workload;

    public int Acknowledged { get; set; }

    public int Retries { get; set; }

    public int Starts { get; private set; }

    public int Stops { get; private set; }

    public int Kills { get; private set; }

    public int Probes { get; private set; }

    /// <summary>The probes that took longer than their manifest allows.</summary>
    public int LateProbes { get; private set; }

    /// <summary>The pods that became ready without data, because no peer answered in time.
    /// </summary>
    public int CatchUpTimeouts { get; private set; }

    public int StartSecondsMax { get; private set; }

    public int StopSecondsMax { get; private set; }

    public int ResidentMebibytesMax { get; private set; }

    public void NoteStart(TimeSpan untilReady)
    {
        using var held = _lock.EnterScope();
        Starts++;
        StartSecondsMax = Math.Max(StartSecondsMax, (int)Math.Ceiling(untilReady.TotalSeconds));
    }

    public void NoteStop(TimeSpan untilExit)
    {
        using var held = _lock.EnterScope();
        Stops++;
        StopSecondsMax = Math.Max(StopSecondsMax, (int)Math.Ceiling(untilExit.TotalSeconds));
    }

    public void NoteKill()
    {
        using var held = _lock.EnterScope();
        Kills++;
    }

    public void NoteProbe(bool isLate)
    {
        using var held = _lock.EnterScope();
        Probes++;
        LateProbes += isLate ? 1 : 0;
    }

    public void NoteCatchUpTimeout()
    {
        using var held = _lock.EnterScope();
        CatchUpTimeouts++;
    }

    public void NoteMemory(int mebibytes)
    {
        using var held = _lock.EnterScope();
        ResidentMebibytesMax = Math.Max(ResidentMebibytesMax, mebibytes);
    }
}
