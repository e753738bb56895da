namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Follows the types of messages that other workers handle and this one does not. Progress is
/// shared, so passing over such a message would take it from the other worker too.
/// </summary>
internal sealed class OtherWorkersTypes(WorkerSettings settings)
{
    private TypeSelection _ofLiveWorkers = TypeSelection.None;
    private TimeSpan _forgetAt = TimeSpan.MaxValue;
    private TypeSelection? _taken;
    private bool _doLiveWorkersDiffer;

    /// <summary>Also has the types of a worker that may only be restarting.</summary>
    public TypeSelection Wanted { get; private set; } = TypeSelection.None;

    public GroupProblems Problems =>
        _doLiveWorkersDiffer || Wanted != TypeSelection.None ? GroupProblems.TypesDiffer : 0;

    public void Follow(IEnumerable<GroupStatus> workers, TimeSpan now)
    {
        var live = TypeSelection.None;
        _doLiveWorkersDiffer = false;
        foreach (var types in workers.Select(worker => worker.Types))
        {
            if (types is not null && types != settings.Types)
            {
                _doLiveWorkersDiffer = true;
                live = live.Union(types.Except(settings.Types));
            }
        }

        if (_ofLiveWorkers.Except(live) != TypeSelection.None)
        {
            _forgetAt = now + settings.RestartTime;
        }

        (_ofLiveWorkers, Wanted) = (live, Wanted.Union(live));
    }

    /// <summary>Takes the types that the group handled before this worker began.</summary>
    public void Recall(TypeSelection stored, TimeSpan now)
    {
        if (stored.Except(settings.Types) is var missing && missing != TypeSelection.None)
        {
            (Wanted, _forgetAt) = (Wanted.Union(missing), now + settings.RestartTime);
        }
    }

    /// <summary>Forgets the types of workers that have been gone for long enough.</summary>
    /// <returns>Whether there were any.</returns>
    public bool Expire(TimeSpan now)
    {
        if (now < _forgetAt)
        {
            return false;
        }

        var before = Wanted;
        (Wanted, _forgetAt) = (_ofLiveWorkers, TimeSpan.MaxValue);
        return Wanted != before;
    }

    /// <summary>Returns the types of the whole group if they have changed; else null.</summary>
    public TypeSelection? TakeChange()
    {
        if (Wanted == _taken)
        {
            return null;
        }

        _taken = Wanted;
        return Wanted == TypeSelection.None ? settings.Types : settings.Types.Union(Wanted);
    }
}

/// <summary>
/// The types that any worker of a group handles, as a worker last saw them. They are stored, so
/// that a worker which starts first does not skip the types of one that starts a moment later.
/// </summary>
internal sealed record GroupTypes(long Version, TypeSelection Selection)
{
    public static readonly GroupTypes None = new(0, TypeSelection.None);

    public GroupTypes Merge(GroupTypes other) => this == other || Version > other.Version ? this
        : Version < other.Version ? other
        : new(Version, Selection.Union(other.Selection));
}
