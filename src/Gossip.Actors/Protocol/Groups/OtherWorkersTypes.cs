namespace Gossip.Actors.Protocol;

/// <summary>
/// Follows the types of messages that other workers handle and this one does not. Progress is
/// shared, so passing over such a message would take it from the other worker too.
/// </summary>
internal sealed class OtherWorkersTypes(WorkerSettings settings)
{
    private TypeSelection _ofLiveWorkers = TypeSelection.None;
    private TimeSpan _forgetAt = TimeSpan.MaxValue;
    private bool _doLiveWorkersDiffer;
    private bool _isAnyUnknown;

    /// <summary>Also has the types of a worker that may only be restarting.</summary>
    public TypeSelection Wanted { get; private set; } = TypeSelection.None;

    public GroupProblems Problems =>
        (_doLiveWorkersDiffer || Wanted != TypeSelection.None ? GroupProblems.TypesDiffer : 0)
        | (_isAnyUnknown ? GroupProblems.OldWorker : 0);

    public void Follow(IEnumerable<GroupStatus> workers, TimeSpan now)
    {
        var live = TypeSelection.None;
        (_doLiveWorkersDiffer, _isAnyUnknown) = (false, false);
        foreach (var types in workers.Select(worker => worker.Types))
        {
            _isAnyUnknown |= types is null;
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

    /// <summary>Forgets the types of workers that have been gone for long enough.</summary>
    public void Expire(TimeSpan now)
    {
        if (now >= _forgetAt)
        {
            (Wanted, _forgetAt) = (_ofLiveWorkers, TimeSpan.MaxValue);
        }
    }
}
