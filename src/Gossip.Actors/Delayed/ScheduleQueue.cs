using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Delayed;

/// <summary>Orders the schedules of a topic by when this node should try them. Thread-safe.
/// </summary>
internal sealed class ScheduleQueue(Did self)
{
    /// <summary>Enough for the scheduling node to publish and delete a schedule.</summary>
    private const long TakeOverMilliseconds = 2000;

    /// <summary>The other nodes take their turns within this time, so that few coincide.</summary>
    private const ulong SpreadMilliseconds = 3000;

    private readonly string _self = self.ToString();
    private readonly Lock _gate = new();
    private readonly Pulse _changes = new();
    private readonly Dictionary<string, Turn> _turns = [];
    private readonly Dictionary<string, string> _failures = [];
    private readonly SortedSet<Turn> _order = new(Comparer<Turn>.Create(Compare));

    /// <summary>Completes when a schedule becomes the first one.</summary>
    public Task NextChange => _changes.Next;

    /// <summary>When the first turn comes, in Unix milliseconds; null if there is none.</summary>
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

    public void Set(Schedule schedule)
    {
        lock (_gate)
        {
            var id = schedule.MessageId;
            if (_turns.GetValueOrDefault(id)?.IsFor(schedule) != true)
            {
                Remove(id);
                Add(new(TurnOf(schedule), schedule.Version, schedule.Index, id, schedule.DueAt));
            }
        }
    }

    /// <summary>Removes a schedule, unless a condition is given that its turn does not meet.
    /// </summary>
    public void Remove(string id, Predicate<Turn>? condition = null)
    {
        lock (_gate)
        {
            if (_turns.TryGetValue(id, out var turn) && condition?.Invoke(turn) != false)
            {
                _turns.Remove(id);
                _order.Remove(turn);
                _failures.Remove(id);
            }
        }
    }

    /// <summary>Returns the first turns that have come.</summary>
    public Turn[] FindDue(long now, int countMax)
    {
        lock (_gate)
        {
            return [.. _order.TakeWhile(turn => turn.At <= now).Take(countMax)];
        }
    }

    /// <summary>Gives a schedule a later turn. Returns true at its first failure.</summary>
    public bool Postpone(Schedule schedule, long until, string? failure)
    {
        lock (_gate)
        {
            var id = schedule.MessageId;
            if (!_turns.TryGetValue(id, out var turn) || !turn.IsFor(schedule))
            {
                return false;
            }

            var hadFailed = _failures.ContainsKey(id);
            Remove(id);
            Add(turn with { At = until });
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

    private static int Compare(Turn a, Turn b) =>
        (a.At, a.Version, a.Index).CompareTo((b.At, b.Version, b.Index)) is not 0 and var order
            ? order
            : string.CompareOrdinal(a.Id, b.Id);

    private long TurnOf(Schedule schedule)
    {
        var due = schedule.DueAt?.ToUnixTimeMilliseconds() ?? 0;
        return schedule.Author == _self
            ? due
            : due + TakeOverMilliseconds + (long)(Buckets.HashOf(_self) % SpreadMilliseconds);
    }

    private void Add(Turn turn)
    {
        _turns[turn.Id] = turn;
        _order.Add(turn);
        if (_order.Min == turn)
        {
            _changes.Beat();
        }
    }

    internal sealed record Turn(long At, long Version, int Index, string Id, DateTimeOffset? DueAt)
    {
        /// <summary>Concurrent schedules with one id can have the same version.</summary>
        public bool IsFor(Schedule schedule) =>
            Version == schedule.Version && DueAt == schedule.DueAt;
    }
}
