using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Deletes vacant seats, and keeps their keys for as long as their entries.</summary>
internal sealed class SeatDeletion(
    NodeFrame frame, SharedStore store, SeatLease lease, OtherSeats others, GroupDirectory groups)
{
    /// <summary>A seat that is still needed can stay so for days.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>The search for unused keys reads the rows of all logs.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromHours(1);

    private TimeSpan _checkAt;
    private TimeSpan _sweepAt;

    private string Network => store.Own.Network;

    /// <summary>Its first step must follow the first reading of the list, or it can miss a seat.
    /// </summary>
    public void AddToNode()
    {
        frame.Lifecycle.OnStart(StartStage.Store, RememberFormerAsync);
        frame.Lifecycle.OnStart(StartStage.CatchUp, () => frame.Jobs.Start(new(
            "former-seats", "The node cannot delete a vacant seat", DeleteAsync)
        {
            NextChange = () => others.NextView,
        }));
    }

    /// <summary>
    /// Opens the key of another seat of this database, to erase what it has written. Returns null
    /// for any other author.
    /// </summary>
    /// <exception cref="GossipException">erase-refused.</exception>
    /// <exception cref="StoreException">The database cannot be read.</exception>
    public async Task<P256Signer?> OpenKeyAsync(Did author, CancellationToken stop)
    {
        if (author == lease.Own.Did)
        {
            return null;
        }

        var pem = (await lease.RefreshAsync(stop).ConfigureAwait(false)).Find(author) is { } seat
            ? await lease.Registry.ReadKeyAsync(seat, stop).ConfigureAwait(false)
            : null;
        pem ??= await store.AskAsync(session => FormerSeats.FindKey(session, Network, author), stop)
            .ConfigureAwait(false);
        return pem is null ? null : Open(pem);
    }

    /// <summary>The seat of this instance stays, so an application never loses its last one.
    /// </summary>
    private static List<Seat> FindExpired(SeatView view) =>
    [
        .. from seat in view.Vacant
           where seat.Application == view.Own.Application && seat.Format == Seat.OneStoreFormat
           where view.List.StateOf(seat) == SeatState.Vacant
           where seat.SinceUse >= SeatView.DeleteAfter
           select seat,
    ];

    private P256Signer Open(string pem)
    {
        try
        {
            return lease.OpenKey("The key of that seat", pem);
        }
        catch (GossipException e)
        {
            throw new GossipException(
                "erase-refused",
                "It was written by another seat, whose key this instance cannot open. Erase it "
                + $"on an instance that has the passphrase of that seat. {e.Message}",
                e);
        }
    }

    private async Task RememberFormerAsync(CancellationToken stop)
    {
        var former = await store.AskAsync(session => FormerSeats.Read(session, Network), stop)
            .ConfigureAwait(false);
        frame.Facts.Members.FormerSeats = former.Select(seat => seat.Did).ToHashSet();
    }

    private async Task DeleteAsync(CancellationToken stop)
    {
        var now = frame.Node.Now.Elapsed;
        if (now >= _checkAt && FindExpired(others.View!) is [_, ..] expired)
        {
            await Attempts.RunEachAsync(expired, seat => TryDeleteAsync(seat, stop))
                .ConfigureAwait(false);
            _checkAt = now + CheckInterval;
        }

        if (now >= _sweepAt)
        {
            await SweepAsync(stop).ConfigureAwait(false);
            _sweepAt = now + SweepInterval;
        }
    }

    /// <summary>The list keeps a seat that has been used since it was seen.</summary>
    private async Task TryDeleteAsync(Seat seat, CancellationToken stop)
    {
        Invariant.Holds(seat.Id != lease.Own.Id, "an instance never deletes its own seat");
        Invariant.Holds(
            seat.Application == lease.Application, "only its own application deletes a seat");
        if (!await store.AskAsync(s => FormerSeats.CanDelete(s, seat, lease.Own.Id), stop)
                .ConfigureAwait(false)
            || !await TrySaveGroupsAsync(seat, stop).ConfigureAwait(false)
            || await lease.Registry.ReadKeyAsync(seat, stop).ConfigureAwait(false) is not { } key)
        {
            return;
        }

        await store.ChangeAsync(session => FormerSeats.Keep(session, seat, key), stop)
            .ConfigureAwait(false);
        _sweepAt = default;
        if (await lease.Registry.TryDeleteAsync(seat, stop).ConfigureAwait(false))
        {
            frame.Node.Logger.SeatDeleted(seat.Id);
        }
    }

    private async Task<bool> TrySaveGroupsAsync(Seat seat, CancellationToken stop)
    {
        var topics = await store.AskAsync(s => FormerSeats.ReadTopicsWithGroups(s, seat.Id), stop)
            .ConfigureAwait(false);
        if (!topics.TrueForAll(frame.Topics.Has))
        {
            return false;
        }

        var catchUp = others.CatchUp;
        await Task.WhenAll(topics.Where(catchUp.Covers).Select(catchUp.MergeGroupsAsync))
            .ConfigureAwait(false);
        return await groups.FlushAsync().WaitAsync(stop).ConfigureAwait(false) is { } failure
            ? throw failure
            : true;
    }

    /// <summary>It also finishes the work of an instance that has ended in the middle.</summary>
    private async Task SweepAsync(CancellationToken stop)
    {
        await SharedLeftovers.DeleteAsync(store.Writer, only: null, stop).ConfigureAwait(false);
        var former = await store.AskAsync(session => FormerSeats.Read(session, Network), stop)
            .ConfigureAwait(false);
        if (former.Count == 0)
        {
            return;
        }

        var list = await lease.RefreshAsync(stop).ConfigureAwait(false);
        foreach (var (seat, _, _) in former.Where(f => f.HasRows && list.Find(f.Seat) is null))
        {
            for (var hasMore = true; hasMore;)
            {
                await store.ChangeAsync(s => hasMore = FormerSeats.DeleteSome(s, seat), stop)
                    .ConfigureAwait(false);
            }
        }

        foreach (var seat in await store.AskAsync(s => FormerSeats.ReadUnused(s, Network), stop)
            .ConfigureAwait(false))
        {
            await store.ChangeAsync(session => FormerSeats.Forget(session, seat), stop)
                .ConfigureAwait(false);
        }
    }
}
