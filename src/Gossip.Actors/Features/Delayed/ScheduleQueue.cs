using Gossip.Actors.Features.Delayed.Rules;

namespace Gossip.Actors.Features.Delayed;

/// <summary>Orders the schedules of a topic by when this node should try them. Thread-safe.
/// </summary>
internal sealed class ScheduleQueue(Did self)
{
    /// <summary>A smaller change of the wall clock is within the error of reading it.</summary>
    private const long StepMillisecondsMin = 20;

    private readonly Lock _gate = new();
    private readonly Pulse _changes = new();
    private readonly ScheduleTimes _times = new(self);
    private readonly Dictionary<string, ScheduleTurn> _turns = [];
    private readonly Dictionary<string, string> _failures = [];
    private readonly SortedSet<ScheduleTurn> _order = new(Comparer<ScheduleTurn>.Create(Compare));

    /// <summary>The own schedules whose stored due times have become wrong.</summary>
    private readonly HashSet<string> _misdated = [];

    /// <summary>
    /// The verdict by which all turns were computed. Two readings differ by a millisecond, which
    /// would change the order of messages that are due together.
    /// </summary>
    private ClockVerdict? _clock;

    /// <summary>Completes when a schedule becomes the first one.</summary>
    public Task NextChange => _changes.Next;

    /// <summary>When the first turn comes; null if there is none.</summary>
    public long? NextTurn
    {
        get
        {
            lock (_gate)
            {
                return _order.Min?.At;
            }
        }
    }

    /// <summary>Notes a delay that begins now. Call it before the schedule is stored.</summary>
    public void BeginDelay(string id, long dueAt, TimeSpan delay, ClockVerdict clock)
    {
        lock (_gate)
        {
            _clock ??= clock;
            var end = clock.Advance
                + (long)(clock.Reading.Elapsed.TotalMilliseconds + delay.TotalMilliseconds);
            var basis = AreAlike(_clock.Value, clock) ? _clock.Value : clock;
            _times.Begin(id, dueAt, end, clock.Reading.Elapsed, basis);
        }
    }

    public void Set(ScheduleTerms terms, ClockVerdict clock)
    {
        lock (_gate)
        {
            FollowClock(clock);
            if (_turns.GetValueOrDefault(terms.Id)?.Terms != terms)
            {
                RemoveTurn(terms.Id);
                Add(_times.TurnOf(terms, _clock!.Value, clock.Reading.Elapsed));
            }
        }
    }

    /// <summary>Removes a schedule; with terms, only if it still has them.</summary>
    public void Remove(string id, ScheduleTerms? terms = null)
    {
        lock (_gate)
        {
            if (_turns.TryGetValue(id, out var turn) && (terms is null || turn.Terms == terms))
            {
                _times.Forget(turn.Terms);
                RemoveTurn(id);
            }
        }
    }

    /// <summary>Removes the schedules that a new reading of the topic does not have.</summary>
    public void KeepOnly(IReadOnlySet<string> ids)
    {
        lock (_gate)
        {
            _turns.Keys.Where(id => !ids.Contains(id)).ToList().ForEach(id => Remove(id));

            // Corrections that the last runner could not store are found again.
            _misdated.UnionWith(_turns.Keys);
        }
    }

    /// <summary>Computes all turns again if the node's idea of the time has changed.</summary>
    public void FollowClock(ClockVerdict clock)
    {
        lock (_gate)
        {
            if (_clock is { } last && AreAlike(last, clock))
            {
                return;
            }

            _clock = clock;
            var turns = _turns.Values.ToList();
            _order.Clear();
            turns.ForEach(turn => Add(_times.TurnOf(turn.Terms, clock, turn.KnownSince)));
        }
    }

    /// <summary>Returns the first turns that have come and that meet a condition.</summary>
    public ScheduleTurn[] FindDue(TimeSpan now, Func<ScheduleTurn, bool> isAllowed, int countMax)
    {
        lock (_gate)
        {
            var due = _order.TakeWhile(turn => turn.At <= now.TotalMilliseconds);
            return [.. due.Where(isAllowed).Take(countMax)];
        }
    }

    /// <summary>
    /// Returns own schedules that must be stored again, each with its corrected due time.
    /// </summary>
    public List<(ScheduleTerms Terms, long DueAt)> TakeMisdated(int countMax)
    {
        lock (_gate)
        {
            var taken = new List<(ScheduleTerms, long)>();
            foreach (var id in _misdated.ToList().TakeWhile(_ => taken.Count < countMax))
            {
                _misdated.Remove(id);
                var terms = _turns[id].Terms;
                if (_times.FindCorrectedDue(terms, _clock!.Value) is { } dueAt)
                {
                    _times.Move(terms, dueAt);
                    taken.Add((terms, dueAt));
                }
            }

            return taken;
        }
    }

    /// <summary>Gives a schedule a later turn. Returns true at its first failure.</summary>
    public bool Postpone(ScheduleTerms terms, TimeSpan until, string? failure)
    {
        lock (_gate)
        {
            var id = terms.Id;
            if (!_turns.TryGetValue(id, out var turn) || turn.Terms != terms)
            {
                return false;
            }

            var hadFailed = _failures.ContainsKey(id);
            RemoveTurn(id);
            Add(turn with { At = (long)until.TotalMilliseconds });
            if (failure is not null)
            {
                _failures[id] = failure;
            }

            return failure is not null && !hadFailed;
        }
    }

    /// <summary>Returns how many schedules have failed, and one of them; null if none has.
    /// </summary>
    public (int Count, string Id, string Reason)? FindFailures()
    {
        lock (_gate)
        {
            var (id, reason) = _failures.FirstOrDefault();
            return id is null ? null : (_failures.Count, id, reason);
        }
    }

    private static int Compare(ScheduleTurn a, ScheduleTurn b) =>
        (a.At, a.Terms.Version, a.Terms.Index).CompareTo((b.At, b.Terms.Version, b.Terms.Index))
            is not 0 and var order
            ? order
            : string.CompareOrdinal(a.Id, b.Id);

    private static bool AreAlike(ClockVerdict one, ClockVerdict other) =>
        Math.Abs(one.Origin - other.Origin) < StepMillisecondsMin
        && Math.Abs(one.OwnOrigin - other.OwnOrigin) < StepMillisecondsMin
        && one.IsVouchedFor == other.IsVouchedFor && one.IsTimeUnknown == other.IsTimeUnknown;

    private void RemoveTurn(string id)
    {
        if (_turns.Remove(id, out var turn))
        {
            _order.Remove(turn);
            _failures.Remove(id);
            _misdated.Remove(id);
        }
    }

    private void Add(ScheduleTurn turn)
    {
        _turns[turn.Id] = turn;
        _order.Add(turn);
        var isMisdated = _times.FindCorrectedDue(turn.Terms, _clock!.Value) is not null;
        if (isMisdated)
        {
            _misdated.Add(turn.Id);
        }

        if (isMisdated || _order.Min == turn)
        {
            _changes.Beat();
        }
    }
}
