using Akka.Actor;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Merges the states of consumer groups that other seats have stored. Thread-safe.
/// </summary>
internal sealed class SeatGroups
{
    private readonly NodeContext _node;
    private readonly SharedStore _store;
    private readonly CarriedTopics _topics;
    private readonly SignalRouter _router;
    private readonly PendingCalls _calls;
    private readonly SharedQuestion<ILookup<TopicId, (GroupId, GroupState)>> _reading;

    public SeatGroups(
        NodeContext node, SharedStore store, CarriedTopics topics, SignalRouter router,
        PendingCalls calls)
    {
        (_node, _store, _topics) = (node, store, topics);
        (_router, _calls, _reading) = (router, calls, new(ReadAsync));
    }

    public static GroupSeats Describe(SeatList list) =>
        new([.. list.Seats.Select(s => new GroupSeat(s.Did, s.Application, list.IsOld(s)))]);

    /// <summary>
    /// Returns the states in the rows of several seats, without damaged ones. Progress counts only
    /// in its epoch and the next, so the oldest epoch comes first.
    /// </summary>
    public static IEnumerable<(GroupId Group, GroupState State, long Seat)> Decode(
        IEnumerable<(GroupId Group, byte[] State, long Seat)> rows) =>
        from seat in rows.GroupBy(row => row.Seat, row => (row.Group, row.State))
        from stored in GroupRows.DecodeAll(seat)
        where stored.State is not null
        orderby stored.State!.Epoch.Number
        select (stored.Group, stored.State!, seat.Key);

    /// <summary>Merges the groups of a topic as they are at a moment after this call.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public async Task MergeAsync(TopicId topic)
    {
        var states = await _reading.AskAsync(topic).ConfigureAwait(false);
        foreach (var (group, state) in states[topic])
        {
            await RestoreAsync(group, state).ConfigureAwait(false);
        }
    }

    private async Task<ILookup<TopicId, (GroupId, GroupState)>> ReadAsync(
        IReadOnlyCollection<TopicId> topics)
    {
        var all = await _store.ReadOtherGroupsAsync(topics, default).ConfigureAwait(false);
        return Decode(all).ToLookup(row => row.Group.Topic, row => (row.Group, row.State));
    }

    private Task RestoreAsync(GroupId group, GroupState state)
    {
        if (!_topics.Has(group.Topic))
        {
            return Task.CompletedTask;
        }

        var machine = new MachineId.Groups();
        var (call, handled) = _calls.Begin<bool>(machine);
        var signal = new MachineActor.Awaited(new GroupSignal.Restored(group, state), call);
        _router.ActorOf(machine).Tell(signal, ActorRefs.NoSender);
        return handled.WaitAsync(_node.Stopping);
    }
}
