using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Stores the newest state of each consumer group. Every worker reports ten times a second, so the
/// states that arrive during a short pause after a write share the next one. Whoever waits
/// for a state ends the pause. Thread-safe.
/// </summary>
internal sealed class GroupStateWriter(NodeContext node, IGroupStore store, CarriedTopics topics)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Workers wait for a flush even if it fails, so this wait must not grow.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long progress waits that another seat stores too. Otherwise, each instance would write
    /// each report of each worker. It is not dropped, because that seat may have lost the database.
    /// </summary>
    private static readonly TimeSpan CopyDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<GroupId, GroupRows> _rows = new();
    private readonly Pulse _arrivals = new();
    private readonly Dictionary<GroupId, GroupState> _copies = [];
    private TimeSpan _copiesDue;
    private Dictionary<GroupId, GroupState> _waiting = [];
    private TaskCompletionSource<GossipException?> _next = NewWrite();
    private Task<GossipException?> _last = Task.FromResult<GossipException?>(null);
    private TaskCompletionSource _awaited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _ended = Task.CompletedTask;
    private bool _isClosed;

    /// <summary>The job runs until the node has closed its sessions and flushed.</summary>
    public void Start(NodeJobs jobs)
    {
        var job = new Job(
            "group-progress", "The node cannot save the progress of consumer groups",
            WriteAndPauseAsync)
        {
            Interval = node.Options.HasSeat ? CopyDelay : null,
            NextChange = () => _arrivals.Next,
            RetryDelay = RetryDelay,
            Finish = CloseAsync,
        };
        _ended = jobs.Start(job).Ended;
    }

    /// <summary>Waits for the job's end, and writes what the actor has reported since.</summary>
    public async Task WriteLastAsync()
    {
        await _ended.ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    public void Write(GroupId group, GroupState state, bool canWait = false)
    {
        lock (_gate)
        {
            if (canWait && !_waiting.ContainsKey(group))
            {
                _copiesDue = _copies.Count == 0 ? node.Now.Elapsed + CopyDelay : _copiesDue;
                _copies[group] = state;
                return;
            }

            if (_waiting.Count == 0)
            {
                _arrivals.Beat();
            }

            _copies.Remove(group);
            _waiting[group] = state;
        }
    }

    public void Remove(GroupId group) => Write(group, GroupState.None);

    /// <summary>Notes that the store may no longer have the rows of a group.</summary>
    public void ForgetRows(GroupId group) => _rows.TryRemove(group, out _);

    /// <summary>Completes once all states so far are durable, or with the error.</summary>
    public Task<GossipException?> FlushAsync()
    {
        lock (_gate)
        {
            ReleaseCopies();
            if (_waiting.Count == 0)
            {
                return _last;
            }

            _awaited.TrySetResult();
            return _isClosed ? Task.FromResult<GossipException?>(CallErrors.Stopped) : _next.Task;
        }
    }

    private static TaskCompletionSource<GossipException?> NewWrite() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Call it with the lock.</summary>
    private void ReleaseCopies()
    {
        foreach (var (group, state) in _copies.ToList())
        {
            Write(group, state);
        }
    }

    private async Task WriteAndPauseAsync(CancellationToken stop)
    {
        if (RemoveWaiting() is var (states, done, nextAwaited))
        {
            await WriteAsync(states, done).ConfigureAwait(false);
            await Task.WhenAny(Task.Delay(Pause, node.Time, stop), nextAwaited)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Writes what still waits. Later flushes fail instead of waiting for ever.</summary>
    private async Task CloseAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        if (RemoveWaiting() is var (states, done, _))
        {
            await WriteAsync(states, done).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A failure keeps its state for the next attempt, answers the flushes, and does not hold up
    /// the other groups.
    /// </summary>
    private async Task WriteAsync(
        Dictionary<GroupId, GroupState> states, TaskCompletionSource<GossipException?> done)
    {
        Exception? failure = null;
        foreach (var (group, state) in states)
        {
            try
            {
                await StoreAsync(group, state).ConfigureAwait(false);
            }
            catch (InvariantException) when (topics.IsStopped(group.Topic))
            {
                // The topic was left, and its groups with it.
            }
#pragma warning disable CA1031 // Not swallowed: it is thrown after the other groups.
            catch (Exception e)
#pragma warning restore CA1031
            {
                failure ??= e;
                ForgetRows(group);
                PutBack(group, state);
            }
        }

        done.SetResult(failure is null ? null : CallErrors.Of(failure));
        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private async Task StoreAsync(GroupId group, GroupState state)
    {
        if (state.IsStored)
        {
            var rows = _rows.GetOrAdd(group, static _ => new());
            var (row, isChanges, removesChanges) = rows.Encode(state);
            var key = isChanges ? GroupRows.ChangesOf(group) : group;
            await store.WriteGroupAsync(key, row, default).ConfigureAwait(false);
            if (rows.EncodeOwner(state) is { } owner)
            {
                await store.WriteGroupAsync(GroupRows.OwnerOf(group), owner, default)
                    .ConfigureAwait(false);
            }

            if (removesChanges)
            {
                await store.RemoveGroupAsync(GroupRows.ChangesOf(group), default)
                    .ConfigureAwait(false);
            }

            if (state.IsDeleted)
            {
                // No seat ever replaces that row, so it would bring the group back.
                await store.RemoveDecisionAsync(group, IsOutdated, default).ConfigureAwait(false);
            }

            return;
        }

        ForgetRows(group);
        await store.RemoveGroupAsync(GroupRows.OwnerOf(group), default).ConfigureAwait(false);
        await store.RemoveGroupAsync(GroupRows.ChangesOf(group), default).ConfigureAwait(false);
        await store.RemoveGroupAsync(group, default).ConfigureAwait(false);

        bool IsOutdated(byte[] decision) => GroupRows.DecodeAll([(group, decision)])
            .All(row => row.State?.Epoch.Replaces(state.Epoch) != true);
    }

    private (Dictionary<GroupId, GroupState>, TaskCompletionSource<GossipException?>, Task)?
        RemoveWaiting()
    {
        lock (_gate)
        {
            if (_isClosed || node.Now.Elapsed >= _copiesDue)
            {
                ReleaseCopies();
            }

            if (_waiting.Count == 0)
            {
                return null;
            }

            _awaited = new(TaskCreationOptions.RunContinuationsAsynchronously);
            var taken = (_waiting, _next, _awaited.Task);
            (_waiting, _last, _next) = ([], _next.Task, NewWrite());
            return taken;
        }
    }

    private void PutBack(GroupId group, GroupState state)
    {
        lock (_gate)
        {
            _waiting.TryAdd(group, _copies.Remove(group, out var newer) ? newer : state);
        }
    }
}
