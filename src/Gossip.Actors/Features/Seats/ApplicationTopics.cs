using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using SharedTopics = Gossip.Actors.Storage.SharedTopics;

namespace Gossip.Actors.Runtime;

/// <summary>Follows the topics that the application has in a store that all seats share.</summary>
internal sealed class ApplicationTopics(
    NodeFrame frame, SharedStore store, SeatLease lease, SeatWatch watch,
    TopicAdministration administration, TopicLeaving leaving, LatestTopics latest)
    : SeatTopics(frame, administration, leaving, latest)
{
    private static readonly TimeSpan CheckInterval = SeatLease.RenewalInterval / 4;

    /// <summary>The state of the seats when their topics were last followed completely.</summary>
    private (long, SeatClaim, long, bool)[]? _followed;

    /// <summary>
    /// Reads the store only after a seat has changed. An instance can end before it has announced
    /// its last topics, so that includes a seat that has become vacant.
    /// </summary>
    public override async Task FollowAsync(CancellationToken stop)
    {
        var list = watch.View.List;
        (long, SeatClaim, long, bool)[] state =
            [.. list.Seats.Select(s => (s.Id, s.Claim, s.TopicsVersion, list.IsUnoccupied(s)))];
        if (_followed?.SequenceEqual(state) == true)
        {
            return;
        }

        _followed = null;
        var requests = await store
            .AskAsync(session => SharedLeaving.ReadRequests(session, store.Own), stop)
            .ConfigureAwait(false);
        var failure = Attempts.RunEachAsync(
            requests.Where(topic => !IsBeingLeft(topic.Name)), t => FollowRequestAsync(t, stop));
        await failure.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var others = await store
            .AskAsync(s => SharedTopics.ReadOthers(s, store.Own, LatestHolds.OptionsPrefix), stop)
            .ConfigureAwait(false);
        await JoinAllAsync(() => others.Where(IsWanted), stop).ConfigureAwait(false);
        await failure.ConfigureAwait(false);
        _followed = requests.Count == 0 ? state : null;
    }

    protected override async Task AskOthersToLeaveAsync(TopicRef topic, CancellationToken stop)
    {
        await SetRequestAsync(topic, isLeaving: true, stop).ConfigureAwait(false);
        for (var deadline = Node.Now.Elapsed + LeaveTimeout; ;)
        {
            var holders = await ReadHoldersAsync(topic, stop).ConfigureAwait(false);
            await watch.RefreshAsync(stop).ConfigureAwait(false);
            var running = holders.FindAll(
                holder => holder.Seat != lease.Own.Id && Runs(watch.View, holder.Seat));
            var isRefused = !holders.TrueForAll(holder => holder.IsLeaving);
            if (isRefused || (running.Count > 0 && Node.Now.Elapsed > deadline))
            {
                await SetRequestAsync(topic, isLeaving: false, stop).ConfigureAwait(false);
                throw DescribeRefusal(
                    topic.Name,
                    running is [var first, ..]
                        ? $"the instance in seat {first.Seat} still uses it."
                        : "another instance has used it meanwhile. Try again.");
            }

            if (running.Count == 0)
            {
                return;
            }

            await Task.Delay(CheckInterval, Node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>The topic has been left here, so the job reports and repeats what fails later.
    /// </summary>
    protected override async Task<TopicRemoval> LeaveLastAsync(
        TopicRef topic, CancellationToken stop)
    {
        var removal = await Leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
        await FinishAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return removal;

        // Another instance can take the same vacant seats for the same purpose.
        async Task FinishAsync()
        {
            var deadline = Node.Now.Elapsed + LeaveTimeout;
            while (!await TryRemoveFromVacantAsync(topic, Node.Stopping).ConfigureAwait(false)
                && Node.Now.Elapsed < deadline)
            {
                await Task.Delay(CheckInterval, Node.Time, Node.Stopping).ConfigureAwait(false);
            }
        }
    }

    private static bool Runs(SeatView view, long seat) =>
        view.List.Find(seat) is { } found && (seat == view.Own.Id || !view.IsVacant(found));

    private bool IsWanted(SeatTopic topic) => CompanionTopics.SourceOf(topic.Name) is not { } source
        || (Topics.Has(source) && !IsBeingLeft(Topics.NameOf(source)));

    private async Task FollowRequestAsync(TopicRef topic, CancellationToken stop)
    {
        var holders = await ReadHoldersAsync(topic, stop).ConfigureAwait(false);
        if (!holders.TrueForAll(holder => holder.IsLeaving))
        {
            await SetRequestAsync(topic, isLeaving: false, stop).ConfigureAwait(false);
            return;
        }

        try
        {
            if (holders.Exists(holder => holder.Seat == lease.Own.Id))
            {
                await Leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
            }
        }
        catch (GossipException e) when (e.Code is "topic-in-use" or "removal-refused")
        {
            await SetRequestAsync(topic, isLeaving: false, stop).ConfigureAwait(false);
            Node.Logger.TopicKept(topic.Name, e.Message);
            return;
        }

        await TryRemoveFromVacantAsync(topic, stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Ends a request that no running instance can refuse any more. Returns false if a vacant seat
    /// could not be taken.
    /// </summary>
    private async Task<bool> TryRemoveFromVacantAsync(TopicRef topic, CancellationToken stop)
    {
        var holders = await ReadHoldersAsync(topic, stop).ConfigureAwait(false);

        // An older list can lack a holder. A new view would start this job again at once.
        var list = await lease.RefreshAsync(stop).ConfigureAwait(false);
        var view = watch.View with { List = list };
        if (holders.Exists(holder => !holder.IsLeaving || Runs(view, holder.Seat)))
        {
            return true;
        }

        var isDone = true;
        foreach (var (seat, _) in holders)
        {
            isDone &= await TryRemoveAsync(list, seat, topic, stop).ConfigureAwait(false);
        }

        await Leaving.DeleteLeftAsync(stop).ConfigureAwait(false);
        return isDone;
    }

    /// <summary>
    /// Takes the seat first, because its last occupant may only have lost its connection. A seat of
    /// a newer release leaves the topic when it is used again.
    /// </summary>
    private async Task<bool> TryRemoveAsync(
        SeatList list, long id, TopicRef topic, CancellationToken stop)
    {
        Seat? taken = null;
        if (list.Find(id) is { Format: >= Seat.OneStoreFormat } seat)
        {
            if (list.IsTooNew(seat))
            {
                return true;
            }

            taken = await lease.Registry.TryTakeAsync(seat, SeatUse.Read, stop)
                .ConfigureAwait(false);
            if (taken is null)
            {
                return false;
            }
        }

        try
        {
            await store
                .ChangeAsync(s => SharedLeaving.FollowRequest(s, store.Own, id, topic), stop)
                .ConfigureAwait(false);
            return true;
        }
        finally
        {
            await (taken is null ? Task.CompletedTask : lease.ReleaseAsync(taken))
                .ConfigureAwait(false);
        }
    }

    private Task<List<(long Seat, bool IsLeaving)>> ReadHoldersAsync(
        TopicRef topic, CancellationToken stop) =>
        store.AskAsync(session => SharedLeaving.ReadHolders(session, store.Own, topic.Id), stop);

    private async Task SetRequestAsync(TopicRef topic, bool isLeaving, CancellationToken stop)
    {
        try
        {
            await store
                .ChangeAsync(s => SharedLeaving.SetRequest(s, store.Own, topic.Id, isLeaving), stop)
                .ConfigureAwait(false);
        }
        finally
        {
            watch.AnnounceTopics();
        }
    }
}
