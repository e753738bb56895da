namespace Gossip.Crash;

/// <summary>Compares the outputs of scripts with what their runs were promised, at one moment.
/// </summary>
internal sealed class ScriptAudit(
    SeatRig rig, ILookup<long, ScriptLog.Arrival> arrivals, ILookup<long, long> committed,
    ILookup<long, ScriptRun> runs)
{
    /// <summary>Due times are rounded, and are on another clock than that of the ledger.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// A relay of 0.6.0 would publish a row that was canceled directly. Any newer instance deletes
    /// such a row within two polls.
    /// </summary>
    private static readonly TimeSpan Sweep = TimeSpan.FromSeconds(3);

    /// <summary>When the last shop of 0.6.0 had ended. Until then, it could be the relay.</summary>
    private readonly TimeSpan _upgradedAt = rig.Fleet.Running.Any(IsOldShop)
        ? TimeSpan.MaxValue
        : rig.Timeline.Since(TimeSpan.Zero).Where(period => IsOldShop(period.Instance))
            .Select(period => period.To).DefaultIfEmpty().Max();

    public static bool IsOldShop(SeatInstance? instance) =>
        instance is { IsOld: true, Service: SeatLayout.Shop };

    public static async Task<ScriptAudit> ReadAsync(SeatRig rig)
    {
        // Effects are read before their causes, so that each has its cause.
        var arrivals = rig.Scripts.CopyArrivals();
        var rows = await rig.QueryAsync<long[]>(
            $"SELECT ARRAY(SELECT unnest(ARRAY[\"Script\", \"Run\"]) FROM {SeatLayout.Shop}.runs)");
        var committed = rows.Chunk(2).ToLookup(row => row[0], row => row[1]);
        return new(rig, arrivals, committed, rig.Scripts.CopyRuns());
    }

    public ScriptCall[] CallsOf(SeatScript script) =>
    [
        .. from run in runs[script.Number]
           from index in run.Began.Keys
           where script.Steps[index].Action != SeatAction.Save
           select Assess(new(script, run, index)),
    ];

    /// <summary>Judges the scripts that share a delay key.</summary>
    public IEnumerable<Verdict> Judge(SeatScript[] scripts)
    {
        ScriptCall[] calls = [.. scripts.SelectMany(CallsOf).OrderBy(call => call.Began)];
        var timers = Array.FindAll(calls, call => call.Step.Action != SeatAction.Publish);
        var outputs =
            from call in calls
            where call.Output is not null
            group call by call.Output into equal
            select equal.First().Step.Action == SeatAction.Publish
                ? JudgeOutput([.. equal])
                : JudgeTimer([.. equal], timers);
        return outputs.Concat(scripts
            .Where(script => script.Inbox != SeatInbox.None && runs.Contains(script.Number))
            .Select(JudgeCommits));
    }

    private ScriptCall Assess(ScriptCall call)
    {
        var (script, run, index) = call;
        if (call.IsRow && script.Inbox != SeatInbox.None)
        {
            return call with
            {
                TakesEffect = committed[script.Number].Contains(run.Id),
                Settled = ScriptLoad.FindHandling(rig, script)?.Time,
            };
        }

        var settled = run.Returned
            .Where(step => call.IsRow
                ? step.Key > index && script.Steps[step.Key].Action == SeatAction.Save
                : step.Key == index)
            .Min(step => (TimeSpan?)step.Value);

        // 0.6.0 drops a message if another run has published one in its place.
        var mayBeDropped = call is { IsOld: true, IsRow: false, Output: not null }
            && runs[script.Number].Count(other => other.Instance.IsOld) > 1;
        return call with
        {
            TakesEffect = settled is null || mayBeDropped ? null : true,
            Settled = settled,
        };
    }

    private Verdict JudgeCommits(SeatScript script)
    {
        var ids = committed[script.Number].ToList();
        var saved = runs[script.Number].Where(run => ids.Contains(run.Id)).ToList();

        // In 0.6.0, middleware inside the inbox also commits the run that has failed.
        var mayRepeat = script is { Inbox: SeatInbox.UseInbox, Retry: SeatRetry.AfterInbox }
            && saved.TrueForAll(run => run.Instance.IsOld);
        var count = mayRepeat ? saved.Count(run => run.HasFinished) : ids.Count;
        return new(
            SeatCheck.InboxOutput, count, 1, saved.Exists(run => run.HasFinished) ? 1 : 0,
            $"the commit of script {script.Number} (inbox {script.Inbox}, retry {script.Retry})");
    }

    /// <summary>Judges the calls that have published equal messages.</summary>
    private Verdict JudgeOutput(ScriptCall[] calls)
    {
        var script = calls[0].Script;
        var possible = Array.FindAll(calls, call => call.TakesEffect != false);

        // The ids that 0.6.0 derives are different, so a retry across the upgrade can repeat.
        var sharesIds = script.Retry == SeatRetry.None
            && Array.TrueForAll(calls, call => call is { IsRow: false, IsOld: false });
        return new(
            script.Inbox == SeatInbox.None ? SeatCheck.PlainOutput : SeatCheck.InboxOutput,
            CountArrivals(calls[0].Output!), MostInOneRun(calls.Where(c => c.TakesEffect == true)),
            sharesIds ? MostInOneRun(possible) : possible.Length,
            $"the output of {string.Join<ScriptCall>(" and ", calls)}");

        static int MostInOneRun(IEnumerable<ScriptCall> calls) =>
            calls.CountBy(call => call.Run.Id).Select(run => run.Value).DefaultIfEmpty().Max();
    }

    /// <summary>Judges the calls that have set equal timers, among all calls with their key.
    /// </summary>
    private Verdict JudgeTimer(ScriptCall[] sets, ScriptCall[] all)
    {
        var possible = Array.FindAll(sets, set => set.TakesEffect != false);
        var rivals = all.Except(sets).Where(call => call.TakesEffect != false).ToList();
        var mustFire = possible.Any(
            set => set.TakesEffect == true && rivals.TrueForAll(rival => rival.Precedes(set)));
        var standing = possible.Count(set => !all.Any(later => Stops(later, set)));
        var check = possible.Length == 0 ? SeatCheck.InboxOutput
            : standing > 0 ? SeatCheck.TimerFires
            : possible.Any(set => all.Any(later => IsAcrossUpgrade(later, set)))
                ? SeatCheck.TimerUpgrade
                : SeatCheck.TimerStops;
        return new(
            check, CountArrivals(sets[0].Output!), mustFire ? 1 : 0, standing,
            $"the timer of {string.Join<ScriptCall>(" and ", sets)}, whose key also had: "
            + string.Join("; ", rivals));
    }

    private bool IsAcrossUpgrade(ScriptCall later, ScriptCall set) => Stops(later, set)
        && set is { IsOld: true, IsRow: false }
        && later is { IsRow: true, Step.UsesContext: false };

    /// <summary>Whether a call must have canceled or replaced a timer.</summary>
    private bool Stops(ScriptCall later, ScriptCall set)
    {
        // In 0.6.0, the context and the publisher do not know each other's timers.
        var isPromised = later.Step.UsesContext == set.Step.UsesContext
            || later.Began > _upgradedAt;

        // A row reaches a timer of the node only through the relay, which a fault can hold up.
        var effective = later.IsRow && !(later.Step.UsesContext && set.Step.UsesContext)
            ? FindRelayed(later)
            : later.Settled;
        var margin = set.IsRow && !later.IsRow && set.Due < _upgradedAt ? Sweep : Tolerance;
        return isPromised && later.TakesEffect == true && set.Precedes(later)
            && effective + margin < set.Due;
    }

    /// <summary>Returns when the last row of the call's run arrived, which followed its own.
    /// </summary>
    private TimeSpan? FindRelayed(ScriptCall call) => arrivals[call.Script.Number]
        .Where(each => each.Output == ScriptLoad.LastRow.OutputOf(call.Script.Number, call.Run.Id))
        .Min(each => (TimeSpan?)each.Time);

    private int CountArrivals(SeatOutput output) => arrivals[output.Script]
        .Where(each => each.Output == output).DistinctBy(each => each.Key).Count();

    /// <summary>How often something has occurred, and how often it had to and was allowed to.
    /// </summary>
    internal sealed record Verdict(SeatCheck Check, int Count, int Min, int Max, string Subject);
}
