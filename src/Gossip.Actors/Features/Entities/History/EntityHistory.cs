namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// The changes of one entity in their order, and its state. A change that arrives late is put in
/// its place, and what follows it is applied again, once for all that arrived together.
/// </summary>
internal sealed class EntityHistory<TEvent, TState>
{
    /// <summary>
    /// Changes that are kept, at least, to be applied again. One that belongs before them costs
    /// reading all.
    /// </summary>
    public const int KeptMin = 256;

    /// <summary>Changes that are kept at most, beside as many that wait to be forgotten.</summary>
    private const int KeptMax = 4096;

    /// <summary>
    /// Age up to which changes are kept while several nodes write: more than connected ones lag.
    /// </summary>
    private const long RecentMilliseconds = 2000;

    private readonly ChangePlacement _placement;
    private readonly List<PlacedChange> _later = [];
    private readonly EntityFold<TEvent, TState> _base;
    private EntityFold<TEvent, TState> _current;
    private int _applied;
    private int _kept = KeptMin;

    /// <summary>
    /// The state after so many of the kept changes, from which the rest is applied again; null
    /// until one arrives late.
    /// </summary>
    private (EntityFold<TEvent, TState> Fold, int Applied)? _stable;

    /// <summary>Takes all changes of an entity, in any order.</summary>
    /// <param name="rules">What the entity's class says.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="erased">See <see cref="ChangePlacement"/>.</param>
    /// <param name="settled">What the newest checkpoint contains; null: there is none.</param>
    /// <param name="checkpoint">The entity in that checkpoint; null: it had no events.</param>
    public EntityHistory(
        IEntityRules<TEvent, TState> rules, IReadOnlyCollection<EntityChange> changes,
        Func<UInt128, SeenLog?> erased, Frontier? settled = null,
        FoldSnapshot<TState>? checkpoint = null)
    {
        settled ??= Frontier.Empty;
        _base = checkpoint is null ? new(rules) : new(rules, checkpoint);
        _placement = new(erased, settled, _base.Stamp);
        _current = _base.Copy();
        _later.AddRange(
            _placement.PlaceAll([.. changes.Where(c => !settled.Contains(c.Log, c.Seq))]));
        _later.Sort((one, other) => one.Place.CompareTo(other.Place));
        Forget();
    }

    /// <summary>Goes on from a snapshot, with the changes that were delivered after it.</summary>
    public EntityHistory(
        IEntityRules<TEvent, TState> rules, HistorySnapshot<TState> saved,
        Func<UInt128, SeenLog?> erased, Frontier? settled = null)
    {
        _placement = new(erased, settled ?? Frontier.Empty, saved.SettledStamp);
        _placement.Restore(saved.Logs);
        _base = new(rules, saved.Fold);
        _current = _base.Copy();
    }

    /// <summary>The state after all changes.</summary>
    public EntityFold<TEvent, TState> Current
    {
        get
        {
            // A change that fails for lack of memory does not count as applied.
            for (; _applied < _later.Count; _applied++)
            {
                _current.Apply(_later[_applied]);
            }

            return _current;
        }
    }

    /// <summary>
    /// The newest changes in order, each with whether its writer did not know all before it.
    /// </summary>
    public IEnumerable<(PlacedChange Change, bool IsConcurrent)> Newest()
    {
        var fold = _base.Copy();
        foreach (var next in _later)
        {
            yield return (next, fold.IsConcurrent(next));
            fold.Apply(next);
        }
    }

    public HistorySnapshot<TState> Save() =>
        new(Current.Save(), _placement.Save(), _placement.SettledStamp);

    /// <summary>
    /// Adds a change that was just delivered. False when it belongs before all that is kept, or
    /// arrived after a later one of its log: then the history must be read anew.
    /// </summary>
    public bool TryAdd(EntityChange change)
    {
        if (_placement.TryPlace(change) is not { } placed
            || (_base.Last is { } first && placed.Place.CompareTo(first) < 0))
        {
            return false;
        }

        var at = _later.Count;
        while (at > 0 && _later[at - 1].Place.CompareTo(placed.Place) > 0)
        {
            at--;
        }

        _later.Insert(at, placed);
        _stable = at < _stable?.Applied ? null : _stable;
        if (at < _applied)
        {
            Rewind(at);
        }

        Forget();
        return true;
    }

    /// <summary>
    /// Goes back to the last change of the log that lags most: each log's next comes after its
    /// last, so what stands before will hardly move again.
    /// </summary>
    private void Rewind(int before)
    {
        var (fold, applied) = _stable ?? (_base.Copy(), 0);
        var (logs, stable) = (new HashSet<UInt128>(), before);
        for (var i = _later.Count - 1; i >= applied; i--)
        {
            stable = logs.Add(_later[i].Change.Log) ? Math.Min(stable, i) : stable;
        }

        while (applied < stable)
        {
            fold.Apply(_later[applied++]);
        }

        (_stable, _current, _applied) = ((fold, applied), fold.Copy(), applied);
    }

    /// <summary>Keeps one to two times the changes that are to be kept.</summary>
    private void Forget()
    {
        if (_later.Count < 2 * _kept)
        {
            return;
        }

        var since = _later[^1].Place.Milliseconds - RecentMilliseconds;
        var recent = _later.TakeLast(KeptMax).Where(c => c.Place.Milliseconds > since).ToArray();
        var isContended = recent.Any(other => other.Change.Log != recent[0].Change.Log);
        _kept = Math.Max(KeptMin, isContended ? recent.Length : 0);
        var gone = _later.Count - _kept;
        _later.Take(gone).ToList().ForEach(_base.Apply);
        _later.RemoveRange(0, gone);
        _placement.Trim(_later[0].Place.Stamp);
        _stable = _stable is var (fold, applied) && applied > gone ? (fold, applied - gone) : null;
        if (_applied >= gone)
        {
            _applied -= gone;
        }
        else
        {
            (_current, _applied) = (_base.Copy(), 0);
        }
    }
}
