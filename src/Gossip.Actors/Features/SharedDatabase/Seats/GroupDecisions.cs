using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Viewing;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Applies an operator's decision to the stored state of a group, for a viewer. The viewer's own
/// state is never changed, so it shows no decision that was not stored. Thread-safe.
/// </summary>
/// <param name="node">The viewer's node.</param>
/// <param name="viewer">Knows the seats.</param>
/// <param name="store">Reads the database.</param>
/// <param name="signer">The viewer's key.</param>
/// <param name="refresh">Lets the viewer read what the database has now.</param>
internal sealed class GroupDecisions(
    NodeContext node, DatabaseViewer viewer, ViewerStore store, ISigner signer,
    Func<CancellationToken, Task> refresh) : IStoredDecisions
{
    /// <summary>Instances look for decisions every second, and store the result at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly ViewedDatabase _database = store.Database.ForWriting();

    public IEnumerable<Did> KnownMembers => [];

    public static GroupState Merge(IEnumerable<GroupState> states) =>
        states.Aggregate(GroupState.None, (merged, state) => merged.Merge(state));

    public List<Did> KeepersOf(TopicId topic) => [];

    /// <summary>A seat has every entry that the viewer has. No other node can be asked.</summary>
    public Task<long?> FloorOfAsync(Did peer, TopicId topic, LogId log, CancellationToken stop) =>
        Task.FromResult<long?>(viewer.IsKeyOfSeat(peer) ? 1 : null);

    public async Task<bool> MayHaveWorkersAsync(GroupId id, CancellationToken stop)
    {
        var stored = await store.ReadOtherGroupsAsync([id.Topic], stop).ConfigureAwait(false);
        var rows = SeatGroups.Decode(stored).Where(row => row.Group == id).ToList();
        var (seats, owner) = (viewer.Seats, Merge(rows.Select(row => row.State)).Owner);
        return rows.Exists(row => seats.Find(row.Seat) is { } seat && seats.IsAwaited(seat)
            && owner?.Admits(seat.Application) != false);
    }

    public async Task StoreAsync(GroupCall decision)
    {
        if (decision is not GroupCall.ForgetTopic)
        {
            await WriteAsync(decision).ConfigureAwait(false);

            // A decision that is stored has succeeded. The job reports a failure to read it.
            await refresh(node.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WriteAsync(GroupCall decision)
    {
        var began = node.Now.Elapsed;
        using var turns = new SharedSession<SqlSession>(_database, _database.OpenReader());
        try
        {
            while (await turns.RunAsync(TryOnce, node.Stopping).ConfigureAwait(false) is { } late)
            {
                if (node.Now.Elapsed - began > Patience)
                {
                    throw new GossipException(
                        GossipErrorCodes.NotCaughtUp,
                        $"{late.DescribeOccupant()} has not followed the previous retry, so "
                        + "another one would repeat its work. Nothing was changed. Try again.");
                }

                await Task.Delay(RetryDelay, node.Time, node.Stopping).ConfigureAwait(false);
            }
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }

        Seat? TryOnce()
        {
            Seat? awaited = null;
            turns.Session.Transact(() => awaited = TryStore(turns.Session, decision));
            return awaited;
        }
    }

    /// <summary>Returns null, or the seat for which the decision must wait.</summary>
    private Seat? TryStore(SqlSession session, GroupCall decision)
    {
        // The lock keeps out other viewers, and an instance that leaves the topic.
        session.Run($"CALL {AppendFunction.Lock}(?1, ?2)", (int)SharedLock.Members, 0L);

        // A seat that this list calls vacant has stored its last progress.
        var (id, seats) = (decision.Group, ViewerQueries.ReadSeats(session, _database));
        var rows = SeatGroups.Decode(
                SqlGroups.ReadOfOtherSeats(session, ViewedDatabase.Seat, [id.Topic]))
            .Where(row => row.Group == id).ToList();
        var stored = Merge(rows.Select(row => row.State));
        var decided = Apply(decision, stored);
        var late = rows
            .Where(row => decided.Epoch.Replaces(stored.Epoch)
                && stored.Epoch.Replaces(row.State.Epoch)
                && stored.Epoch.Continues(row.State.Epoch))
            .Select(row => seats.Find(row.Seat))
            .FirstOrDefault(seat => seat is not null && seats.IsAwaited(seat));
        if (late is null)
        {
            // No instance rewrites this row, so it would keep the error of an erased message.
            var kept = decided with { Records = decided.Records.WithoutErrors((_, _) => true) };
            SharedDecisions.Write(session, id, new GroupRows().Encode(kept).Row);
        }

        return late;
    }

    private GroupState Apply(GroupCall decision, GroupState stored)
    {
        if (!stored.Exists)
        {
            throw new GossipException(
                GossipErrorCodes.GroupUnknown,
                $"The database no longer has the consumer group '{decision.Group.Name}'.");
        }

        var letters = decision switch
        {
            GroupCall.Reopen retry => retry.Letters,
            GroupCall.Discard discard => discard.Letters,
            _ => MessageFrontier.Empty,
        };
        if (!letters.Intersect(stored.Epoch.SentBack).IsEmpty)
        {
            throw new GossipException(
                GossipErrorCodes.DeadLetterUnknown,
                "Someone else has just retried or discarded one of these dead letters. Nothing was "
                + "changed. List the dead letters again.");
        }

        var coordinator = new GroupCoordinator(node.Self, signer, RandomSource.NextNumber);
        var outbox = new Outbox();
        coordinator.Handle(new GroupSignal.Restored(decision.Group, stored), node.Now, outbox);
        coordinator.Handle(decision, node.Now, outbox);
        var effects = outbox.Drain();
        return effects.OfType<Effect.Decline>().FirstOrDefault() is var (_, code, reason)
            ? throw new GossipException(code, reason)
            : effects.OfType<GroupEffect.Changed>().Last().View.State;
    }
}
