using System.Collections.Concurrent;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Import;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Gives all seats of an application the same durable topics.</summary>
internal sealed class ApplicationTopics(
    NodeFrame frame, SharedStore store, SeatLease lease, SeatWatch watch,
    TopicAdministration administration, TopicLeaving leaving, LatestTopics latest)
{
    private static readonly TimeSpan CheckInterval = SeatLease.RenewalInterval / 4;

    /// <summary>A running instance follows within two renewals, unless it is stalled.</summary>
    private static readonly TimeSpan LeaveTimeout = SeatList.SilenceWaitMax;

    /// <summary>The topics that callers are leaving, which must not be joined again meanwhile.
    /// </summary>
    private readonly ConcurrentDictionary<TopicName, bool> _beingLeft = new();

    /// <summary>The state of the seats when their topics were last followed completely.</summary>
    private (long, SeatClaim, long, bool)[]? _followed;

    public required SeatImport? Import { private get; init; }

    private NodeContext Node => frame.Node;

    private SeatTopics Joins => field ??= new(frame, administration, latest, IsBeingLeft);

    /// <summary>
    /// Leaves the topics that the application has left, and joins its others. It reads the store
    /// only after a seat has changed. An instance can end before it has announced its last topics,
    /// so that includes a seat that has become vacant.
    /// </summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public async Task FollowAsync(CancellationToken stop)
    {
        var (list, imports) = (watch.View.List, Import?.Listings ?? 0);
        (long, SeatClaim, long, bool)[] state =
        [
            .. from seat in list.Seats
               select (seat.Id, seat.Claim, seat.TopicsVersion ^ imports, list.IsUnoccupied(seat)),
        ];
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
            .AskAsync(s => SeatTopicRows.ReadOthers(s, store.Own, TopicMarks.LatestOptions), stop)
            .ConfigureAwait(false);
        await Joins.JoinAllAsync(() => others.Where(IsWanted), stop).ConfigureAwait(false);
        await failure.ConfigureAwait(false);
        _followed = requests.Count == 0 ? state : null;
    }

    /// <summary>Leaves a topic after the other running instances, which can refuse.</summary>
    /// <exception cref="GossipException">See <see cref="TopicLeaving.LeaveAsync"/>.</exception>
    public async Task<TopicRemoval> LeaveAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        if (topic.Name.IsInMemory)
        {
            return await leaving.LeaveAsync(topic, force, stop).ConfigureAwait(false);
        }

        if (!force)
        {
            throw new GossipException(
                "force-required",
                $"Topic '{topic.Name}' was not left, because that deletes it in all seats of the "
                + "application. To accept this, repeat with --force (force=true in the HTTP API "
                + "and the library).");
        }

        _beingLeft[topic.Name] = true;
        try
        {
            await leaving.CheckAsync(topic, force, stop).ConfigureAwait(false);
            await frame.Storage.DoAsync(_ => AskOthersToLeaveAsync(topic, stop))
                .ConfigureAwait(false);
            return await LeaveLastAsync(topic, stop).ConfigureAwait(false);
        }
        finally
        {
            _beingLeft.TryRemove(topic.Name, out _);
        }
    }

    /// <summary>Returns when no other running instance of the application has the topic.</summary>
    private async Task AskOthersToLeaveAsync(TopicRef topic, CancellationToken stop)
    {
        // The others would lose their subscriptions to a request that cannot succeed.
        var all = await ReadHoldersAsync(topic, stop).ConfigureAwait(false);
        if (watch.View.Frozen.FirstOrDefault(s => all.Exists(one => one.Seat == s.Id)) is { } away)
        {
            throw new GossipException(
                "topic-in-use",
                $"Topic '{topic.Name}' was not left, because the instance in seat {away.Id} has "
                + "it, and is frozen.");
        }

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
                var reason = running is [var first, ..]
                    ? $"the instance in seat {first.Seat} still uses it."
                    : "another instance has used it meanwhile. Try again.";
                throw new GossipException(
                    "topic-in-use", $"Topic '{topic.Name}' was not left, because {reason}");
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
    private async Task<TopicRemoval> LeaveLastAsync(TopicRef topic, CancellationToken stop)
    {
        var removal = await leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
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
        || (frame.Topics.Has(source) && !IsBeingLeft(frame.Topics.NameOf(source)));

    private bool IsBeingLeft(TopicName topic) => _beingLeft.ContainsKey(topic);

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
                await leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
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

        await leaving.DeleteLeftAsync(stop).ConfigureAwait(false);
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

            taken = await lease.Registry.TryTakeAsync(seat, SeatUse.Borrow, stop)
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
