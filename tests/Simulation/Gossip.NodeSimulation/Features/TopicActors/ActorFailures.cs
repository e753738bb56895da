namespace Gossip.NodeSimulation;

/// <summary>Lets the actor on one disk fail, and checks that its failure policy is applied.
/// </summary>
internal sealed class ActorFailures(ActorsFeature feature, StoreId store)
{
    public static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(3);

    /// <summary>The policy applies after this many failures in a row.</summary>
    private const int FailuresMax = 3;

    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(0.5);

    private readonly Dictionary<(string Marker, bool IsRelapse), int> _attempts = [];
    private readonly HashSet<string> _mayBeSkipped = [];
    private readonly HashSet<string> _skipped = [];
    private readonly HashSet<string> _inherited = [];
    private Series? _series;

    private World World => feature.World;

    /// <summary>A restored disk remembers what an earlier history has skipped.</summary>
    public bool MayHaveSkipped(string marker) => _mayBeSkipped.Contains(marker)
        || (store.Generation > 0 && feature.Policy is not null
            && feature.Inputs[marker].Fails >= FailuresMax);

    public bool MayHaveInheritedSkip(string marker) => _inherited.Contains(marker);

    /// <summary>The state of another seat brings its own skips, in place of those made here.
    /// </summary>
    public void Inherit(ActorFailures other)
    {
        _inherited.UnionWith(other._mayBeSkipped);
        _mayBeSkipped.UnionWith(other._mayBeSkipped);
        _skipped.Clear();
    }

    public (TimeSpan Work, bool Fails) BeginAttempt(
        Instance instance, string marker, bool isReplaying)
    {
        CheckAttempt(instance, marker);
        var input = feature.Inputs[marker];
        var earlier = _attempts.GetValueOrDefault((marker, isReplaying));
        _attempts[(marker, isReplaying)] = earlier + 1;
        var work = earlier == 0 && !isReplaying ? input.Step.Duration("work") : TimeSpan.Zero;

        // Retention does not wait long for an actor that cannot replay.
        var relapses = feature.Keep is null ? input.Step.Number("fails-replay") : 0;
        return (work, earlier < (isReplaying ? relapses : input.Fails));
    }

    /// <summary>
    /// A message that only another seat has handled is given up like a new one, unless this seat
    /// has copied that state.
    /// </summary>
    public void RecordFailure(
        Instance instance, string marker, bool wasHandledHere, bool wasHandledElsewhere)
    {
        var series = _series?.Instance == instance && _series.Marker == marker
            ? _series
            : new(instance, marker, World.Now);
        _series = series with
        {
            Count = series.Count + 1,
            Length = World.Now - series.Since,
            IsReplay = wasHandledHere,
            MayBeReplay = wasHandledHere || wasHandledElsewhere,
        };
        var isSlow = World.Accidents.Include(FaultKinds.Slowdown, instance.Machine, series.Since);
        if (feature.GivesUp && _series is { Count: >= FailuresMax, IsReplay: false }
            && (isSlow || _series.Length >= RetryFor - Tolerance))
        {
            _mayBeSkipped.Add(marker);
        }
    }

    /// <summary>Acts as the operator of an actor that stays parked.</summary>
    public async Task ResumeAsync(Instance instance)
    {
        await instance.DelayAsync(2.Seconds());
        var skipped = _series is { IsReplay: false, Count: >= FailuresMax } series
            && series.Instance == instance && feature.Inputs[series.Marker].Fails > FailuresMax + 1
            ? series.Marker
            : null;
        _series = null;
        _mayBeSkipped.UnionWith(skipped is null ? [] : [skipped]);
        var error = await Calls.TryAsync(() => instance.Node.ResumeActorAsync(
            new(ActorsFeature.Topic), ActorsFeature.ActorName, skip: skipped is not null));
        instance.Note($"resumed the actor, skipping [{skipped}]: {error.Result()}");
        _skipped.UnionWith(skipped is null || error is not null ? [] : [skipped]);
    }

    /// <summary>A fork restarts the actor, and a failing store refuses skips and dead letters.
    /// </summary>
    private void CheckAttempt(Instance instance, string marker)
    {
        if (World.Accidents.Include(FaultKinds.Fork | FaultKinds.DatabaseRestore))
        {
            return;
        }

        if (_skipped.Contains(marker))
        {
            feature.Fail("skip-forgotten", $"{instance} gets the skipped {marker} again.");
        }

        if (_series is { Count: >= FailuresMax } series && series.Instance == instance
            && !World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt)
            && (feature.StaysParked || (feature.GivesUp && series.Marker == marker
                && !series.MayBeReplay && series.Length > RetryFor + Tolerance)))
        {
            feature.Fail("policy-ignored", $"{instance} gets {marker} after {series}.");
        }
    }

    /// <summary>The failures in a row on one message.</summary>
    private sealed record Series(
        Instance Instance, string Marker, TimeSpan Since, int Count = 0, TimeSpan Length = default,
        bool IsReplay = false, bool MayBeReplay = false);
}
