using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Replicates from the vacant seats, and deletes those that are no longer needed.
/// </summary>
/// <remarks>
/// A seat is read by running its node in this process, without its jobs and consumers. So erasures,
/// forks, deleted history and the progress of groups arrive as they would from any peer.
/// </remarks>
internal sealed class VacantSeats(
    NodeContext node, SeatLease lease, SeatWatch watch, NodeOutputs outputs, CarriedTopics topics,
    PeerAdministration peers, ConnectionTable connections, MachineCalls calls, SignalRouter router,
    GroupDirectory groups)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>A connection within the process that takes longer will not succeed.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A longer reading is reported, and the next attempt continues it.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Starts the node of a seat, which accepts only this node.</summary>
    public required Func<VacantSeatParts, CancellationToken, Task<IVacantSeatNode>> StartNode
    { get; init; }

    /// <summary>Reads the seats that no other instance is reading, even if one of them fails.
    /// </summary>
    public Task ReadAsync(CancellationToken stop)
    {
        var view = watch.View;
        var free = view.FindUnread(IsJoined)
            .Where(seat => view.List.StateOf(seat) == SeatState.Vacant);
        return Attempts.RunEachAsync(free, seat => ReadOrExplainAsync(seat, stop));
    }

    public async Task DeleteAsync(CancellationToken stop)
    {
        // In the one store, only the import knows when an old seat is no longer needed.
        if (lease.Own.Format == Seat.OneStoreFormat)
        {
            return;
        }

        foreach (var seat in watch.View.FindDeletable(IsJoined)
            .Where(seat => seat.Format < Seat.OneStoreFormat).ToList())
        {
            if (await lease.Registry.TryDeleteAsync(seat, stop).ConfigureAwait(false))
            {
                node.Logger.SeatDeleted(seat.Id);
            }
        }
    }

    public IEnumerable<NodeProblem> FindProblems() =>
        from seat in watch.View.Vacant
        where watch.View.List.IsTooNew(seat)
        select new NodeProblem(
            NodeProblemCodes.SeatTooNew,
            $"Seat {seat.Id} of '{seat.Application}' is vacant and was written by a newer release, "
            + "so this instance cannot fetch the messages that only that seat has.",
            "Run an instance of the newer release.")
        {
            Subject = $"seat {seat.Id}",
        };

    private bool IsJoined(TopicName topic) => topics.IsReady(topic);

    private async Task ReadOrExplainAsync(Seat seat, CancellationToken stop)
    {
        var failure = await Attempts.CatchAsync(TryReadAsync(seat, stop)).ConfigureAwait(false);
        if (failure is not null)
        {
            var error = failure as GossipException ?? CallErrors.Of(failure);
            throw new GossipException(
                error.Code,
                $"The vacant seat {seat.Id} of '{seat.Application}' cannot be read, and can have "
                + $"the only copy of a message. {error.Message}",
                failure);
        }
    }

    private async Task TryReadAsync(Seat seen, CancellationToken stop)
    {
        using var key = await lease.ReadKeyAsync(seen, stop).ConfigureAwait(false);
        if (key is null
            || await lease.Registry.TryTakeAsync(seen, SeatUse.Read, stop).ConfigureAwait(false)
                is not { } seat)
        {
            return;
        }

        watch.Read = seat;
        try
        {
            await lease.RefreshAsync(stop).ConfigureAwait(false);
            await ReadTakenAsync(seat, key, stop).ConfigureAwait(false);
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            // A starting instance that has taken the seat replicates it as a peer.
            await lease.RefreshAsync(stop).ConfigureAwait(false);
            if (!IsTakenOver(seat))
            {
                throw;
            }
        }
        finally
        {
            watch.Read = null;
            await lease.ReleaseAsync(seat).ConfigureAwait(false);
        }

        await watch.RefreshAsync(stop).ConfigureAwait(false);
    }

    private async Task ReadTakenAsync(Seat seat, P256Signer key, CancellationToken stop)
    {
        var stored = await lease.Registry.ReadTopicsAsync(seat, stop).ConfigureAwait(false);
        ImmutableHashSet<TopicName> names = [.. stored.Select(t => t.Name).Where(IsJoined)];
        var store =
            await lease.Registry.OpenStoreAsync(seat, SeatUse.Read, stop).ConfigureAwait(false);
        await using (store.ConfigureAwait(false))
        {
            var source = await StartNode(new(seat, key, store), stop).ConfigureAwait(false);
            await using (source.ConfigureAwait(false))
            {
                await FetchAsync(seat, source.Address, names, stop).ConfigureAwait(false);
            }
        }

        await SaveProgressOfGroupsAsync(seat, stop).ConfigureAwait(false);
        await watch.ChangeReadingAsync(
            seat.Id, _ => new(seat.Occupant, [.. names.Where(IsJoined)]), stop)
            .ConfigureAwait(false);
        node.Logger.SeatRead(seat.Id, seat.Application);
    }

    private async Task FetchAsync(
        Seat seat, string address, ImmutableHashSet<TopicName> names, CancellationToken stop)
    {
        var began = node.Now.Elapsed;
        outputs.Facts.VacantSeatAddress = address;
        peers.Discover(address, this);
        try
        {
            await WaitUntilAsync(seat, () => IsConnected(seat), ConnectTimeout, stop)
                .ConfigureAwait(false);
            Task round = Task.CompletedTask;
            await WaitUntilAsync(seat, HasAllOrAsks, ReadTimeout, stop).ConfigureAwait(false);

            bool HasAllOrAsks()
            {
                var hasAll = names.All(name => HasFetched(name, seat.Did, began));
                round = hasAll || !round.IsCompleted ? round : CompareAsync(seat, stop);
                return hasAll && round.IsCompleted;
            }
        }
        finally
        {
            peers.Vanish(address, this);
            outputs.Facts.VacantSeatAddress = null;
        }
    }

    private async Task CompareAsync(Seat seat, CancellationToken stop)
    {
        Task round = calls.SyncAsync(seat.Did, method: null, stop);
        await round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Entries that the seat has deleted can be given up only while it is connected.
    /// </summary>
    private bool HasFetched(TopicName name, Did source, TimeSpan since) =>
        topics.Find(name) is not { } topic
        || (outputs.Facts.HoldingsOf(topic.Id)?.Copies ?? []).Any(copy =>
            copy.Did == source && copy.FetchedAsOf >= since && !copy.HasDeletedAwaited);

    /// <summary>The seat's node has sent the progress of its groups before its goodbye.</summary>
    private async Task SaveProgressOfGroupsAsync(Seat seat, CancellationToken stop)
    {
        await WaitUntilAsync(seat, () => !IsConnected(seat), ConnectTimeout, stop)
            .ConfigureAwait(false);
        var machine = new MachineId.Groups();
        var actor = router.ActorOf(machine);
        var (call, handled) = outputs.Calls.Begin<bool>(machine);
        actor.Tell(new MachineActor.Awaited(new Signal.ResendState(), call), ActorRefs.NoSender);
        await handled.WaitAsync(stop).ConfigureAwait(false);
        if (await groups.FlushAsync().WaitAsync(stop).ConfigureAwait(false) is { } failure)
        {
            throw failure;
        }
    }

    private bool IsConnected(Seat seat) => connections.All.Any(link => link.Peer == seat.Did);

    private bool IsTakenOver(Seat seat) => lease.List.IsSuperseded(seat.Did, seat.Claim);

    private async Task WaitUntilAsync(
        Seat seat, Func<bool> isDone, TimeSpan timeout, CancellationToken stop)
    {
        for (var deadline = node.Now.Elapsed + timeout; !isDone();)
        {
            if (IsTakenOver(seat) || node.Now.Elapsed > deadline)
            {
                throw new StoreException(StoreFault.Io, $"Its node was not done within {timeout}.");
            }

            await Task.Delay(CheckInterval, node.Time, stop).ConfigureAwait(false);
        }
    }
}

/// <summary>What the node of a vacant seat runs on.</summary>
internal sealed record VacantSeatParts(Seat Seat, P256Signer Key, SqlStore Store);

/// <summary>The node of a vacant seat, which only replicates.</summary>
internal interface IVacantSeatNode : IAsyncDisposable
{
    string Address { get; }
}
