using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;

namespace Gossip.NodeSimulation;

/// <summary>
/// Follows <see cref="PostgresSharedSession"/>. A transaction takes no time, so it needs no locks.
/// </summary>
/// <param name="store">The tables.</param>
/// <param name="row">The row of the seat.</param>
/// <param name="taken">The claim that each statement checks.</param>
/// <param name="own">The seat as the store knows it.</param>
/// <param name="route">What happens to the statements on their way.</param>
internal sealed class OneStoreWriter(
    SimulatedOneStore store, SimulatedSeat row, Seat taken, SharedSeat own, IDatabaseRoute route)
    : OneStoreSession(store.File, own.Id, route), ISharedSession
{
    private object? _lastCommit;
    private bool _writes;

    public SharedSeat Seat => own;

    public bool HasLostCommits { get; private set; }

    public SharedRun? ServerRun { private get; set; }

    public Action<TopicAppend, AppendResult?>? Appended { get; init; }

    public static StoreException SeatLost() =>
        new(StoreFault.Locked, "This instance has lost its seat.") { IsPermanent = true };

    public string ReadRunMark()
    {
        Send();
        return store.RunMark;
    }

    public long ReadTime()
    {
        Send();
        return store.ReadTime();
    }

    public void LimitIdleTime() => ThrowUnlessInTransaction();

    public void Lock(SharedLock kind, long topic) => ThrowUnlessInTransaction();

    public AppendResult?[] Append(IReadOnlyList<TopicAppend> appends)
    {
        Send();
        if (IsInTransaction)
        {
            return RunFunction(appends);
        }

        var results = CommitAlone(appends);
        if (!LosesAnswer())
        {
            return results;
        }

        // The real session repeats a statement whose connection has broken, which an append allows.
        try
        {
            Send();
            results = CommitAlone(appends);
            return LosesAnswer() || results.Contains(null)
                ? throw new ConnectionLostException()
                : results;
        }
        catch (Exception e) when (e is ConnectionLostException or StoreException)
        {
            throw StoreException.Uncertain(store.Name, store.Map(e));
        }
    }

    /// <summary>The simulated server has no standby.</summary>
    public Task ConfirmAsync(SqlWriter writer, CancellationToken stop) => Task.CompletedTask;

    public override void Begin(bool writes)
    {
        base.Begin(writes);
        _writes = writes;
    }

    public override void Commit()
    {
        base.Commit();
        if (_writes)
        {
            row.LastCommit = _lastCommit = new();
            if (LosesAnswer())
            {
                throw new ConnectionLostException();
            }
        }
    }

    protected override void OnConnected()
    {
        OnSending();
        HasLostCommits |= _lastCommit is not null && _lastCommit != row.LastCommit;
        if (HasLostCommits)
        {
            throw new StoreException(StoreFault.Io, "The database has lost commits.")
            {
                IsPermanent = true,
            };
        }

        ServerRun?.Enter();
    }

    protected override void OnSending()
    {
        if (!row.IsHeldBy(taken))
        {
            throw SeatLost();
        }
    }

    private AppendResult?[] CommitAlone(IReadOnlyList<TopicAppend> appends)
    {
        AppendResult?[] results = [];
        Server.Transact(() => results = RunFunction(appends));
        row.LastCommit = _lastCommit = new();
        return results;
    }

    private AppendResult?[] RunFunction(IReadOnlyList<TopicAppend> appends) =>
        [.. appends.Select(RunFunction)];

    private AppendResult? RunFunction(TopicAppend append)
    {
        var result = new AppendTwin(Server, append, own.Id, store.ReadTime()).Run();
        Appended?.Invoke(append, result);
        return result;
    }

    private bool LosesAnswer()
    {
        if (Route.LosesAnswer())
        {
            Dispose();
        }

        return !IsConnected;
    }

    private void ThrowUnlessInTransaction()
    {
        if (!IsInTransaction)
        {
            throw new InvalidOperationException("This has no effect outside a transaction.");
        }
    }
}
