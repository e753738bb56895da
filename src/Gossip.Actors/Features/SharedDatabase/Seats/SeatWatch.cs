using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Tunnels;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Renews the instance's seat, notices its loss, and keeps <see cref="OtherSeats.View"/> up to
/// date. Thread-safe.
/// </summary>
internal sealed class SeatWatch(
    NodeContext node, SeatLease lease, OtherSeats seats, StoreAccess storage, NodeFacts facts,
    CarriedTopics topics, LatestTopics latest, PeerConnections connections)
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly TaskCompletionSource _lost =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _mustTestStore;
    private long _announcements;

    /// <summary>Is set by <see cref="BeginAsync"/>.</summary>
    public SeatView View => seats.View!;

    /// <summary>Completes if the instance can no longer use its seat, and must be restarted.
    /// </summary>
    public Task Lost => _lost.Task;

    /// <summary>Whether the other instances are told to dial this one.</summary>
    public bool IsAccepting { get; set; }

    /// <summary>Has all instances look at the topics, although this one still has the same.
    /// </summary>
    public void AnnounceTopics() => Interlocked.Increment(ref _announcements);

    /// <summary>Takes over the renewals from the lease, and reads the first view.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public Task BeginAsync(CancellationToken stop)
    {
        lease.EndRenewals();
        return RefreshAsync(stop);
    }

    /// <exception cref="StoreException">The database cannot be used.</exception>
    public async Task RefreshAsync(CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (!Lost.IsCompleted)
            {
                await RenewAsync(stop).ConfigureAwait(false);
                await ReadViewAsync(stop).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// After an interruption, the server can be another one. Only the store's writer can tell
    /// whether it has all commits, and an idle one would not ask.
    /// </summary>
    private async Task RenewAsync(CancellationToken stop)
    {
        var address = !IsAccepting ? ""
            : node.Self.ListenAddress is "" && node.Options.DatabaseLink ? Seat.LinkOnly
            : node.Self.ListenAddress;
        var renewal = new SeatRenewal(lease.Own, address, HashTopics());
        _mustTestStore |= await lease.Registry.RenewAsync(renewal, stop).ConfigureAwait(false);
        if (_mustTestStore)
        {
            var test = storage.Store.TryWriteAsync(stop);
            await test.ObserveFailure().WaitAsync(SeatLease.RenewalInterval, node.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _mustTestStore = !test.IsCompletedSuccessfully;
        }
    }

    /// <summary>The sum does not depend on the order of the topics.</summary>
    private long HashTopics() => topics.All.Aggregate(
        Interlocked.Read(ref _announcements) << 32,
        (sum, topic) => unchecked(sum + BitConverter.ToInt64(topic.Id.Hash.ToArray())
            + (latest.Find(topic.Id) is null ? 0 : 1)));

    private async Task ReadViewAsync(CancellationToken stop)
    {
        var asOf = node.Now.Elapsed;
        var list = await lease.RefreshAsync(stop).ConfigureAwait(false);
        if (!list.IsStillHeld(lease.Own) || storage.Features.Database!.HasLostCommits)
        {
            await connections.RefuseAllAsync("this instance has lost its seat")
                .ConfigureAwait(false);
            _lost.TrySetResult();
            if (seats.View is null)
            {
                seats.Show(new(list, lease.Own, asOf));
            }

            return;
        }

        var clockLead = node.Now.UnixMilliseconds - list.ServerTime;
        await DismissOutdatedAsync(list, stop).ConfigureAwait(false);
        RememberMembers(list);
        var view = new SeatView(list, lease.Own, asOf)
        {
            ClockLead = clockLead,
            IsDialing = IsAccepting,
            Connected = [.. connections.Seats],
        };
        seats.Show(view.After(seats.View));
    }

    /// <summary>
    /// Nothing keeps release 0.5.0 from starting later. It stops when it has lost its seat, so the
    /// running instances need not.
    /// </summary>
    private async Task DismissOutdatedAsync(SeatList list, CancellationToken stop)
    {
        foreach (var seat in list.FindStillOutdated(seats.View?.List ?? SeatList.Empty))
        {
            await lease.Registry.ReleaseAsync(seat, stop).ConfigureAwait(false);
            node.Logger.OutdatedInstanceDismissed(seat.DescribeOccupant());
        }
    }

    /// <summary>
    /// The message ids of a seat must count even if this node never connects to it, as with a
    /// short job or a partition.
    /// </summary>
    private void RememberMembers(SeatList list)
    {
        foreach (var seat in list.Seats.Where(seat => seat.Id != lease.Own.Id))
        {
            facts.Members.Note(seat.Did, isMember: true, node.Now.UnixMilliseconds);
        }
    }
}
