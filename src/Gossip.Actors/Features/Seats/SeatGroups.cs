using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Runtime;

/// <summary>Merges the states of consumer groups that other seats have stored. Thread-safe.
/// </summary>
internal sealed class SeatGroups
{
    /// <summary>A seat that is being deleted or migrated is soon readable or gone.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly NodeContext _node;
    private readonly ISeatReader _reader;
    private readonly SeatQuestions _questions;
    private readonly CarriedTopics _topics;
    private readonly SignalRouter _router;
    private readonly PendingCalls _calls;
    private readonly SharedQuestion<Reading> _reading;

    public SeatGroups(
        NodeContext node, ISeatReader reader, SeatQuestions questions, CarriedTopics topics,
        SignalRouter router, PendingCalls calls)
    {
        (_node, _reader, _questions, _topics) = (node, reader, questions, topics);
        (_router, _calls, _reading) = (router, calls, new(ReadAsync));
    }

    /// <summary>Null unless all seats share one store.</summary>
    public SharedStore? Store { get; init; }

    /// <summary>
    /// Merges the groups of a topic as they are at a moment after this call. A seat that cannot be
    /// read is waited for until the catch-up timeout. Without it, messages can only be repeated.
    /// </summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public async Task MergeAsync(TopicRef topic)
    {
        for (TimeSpan? failingSince = null; ;)
        {
            var reading = await _reading.AskAsync(topic.Id).ConfigureAwait(false);
            foreach (var (seat, group, state) in reading.States[topic.Id])
            {
                if (Store is not null
                    || await _questions.IsInScopeAsync(seat, topic).ConfigureAwait(false))
                {
                    await RestoreAsync(group, state).ConfigureAwait(false);
                }
            }

            failingSince ??= reading.FailingSince;
            if (reading.FailingSince is null
                || _node.Now.Elapsed - failingSince >= _node.Options.Times.CatchUpTimeout)
            {
                return;
            }

            await Task.Delay(RetryDelay, _node.Time, _node.Stopping).ConfigureAwait(false);
        }
    }

    private async Task<Reading> ReadAsync(IReadOnlyCollection<TopicId> topics)
    {
        if (Store is not null)
        {
            var all = await Store.ReadOtherGroupsAsync(topics, default).ConfigureAwait(false);
            var decoded =
                from seat in all.GroupBy(row => row.Seat, row => (row.Group, row.State))
                from stored in GroupRows.DecodeAll(seat)
                where stored.State is not null
                select (seat.Key, stored.Group, stored.State!);
            return new(decoded.ToLookup(stored => stored.Group.Topic), FailingSince: null);
        }

        var answer = await _questions.AskAsync(topics.First()).ConfigureAwait(false);
        var failingSince = answer.LatestFailure?.Since;
        List<(long Seat, GroupId Group, GroupState State)> states = [];
        foreach (var seat in answer.Found.Readable.Except(answer.Failures.Select(f => f.Seat)))
        {
            try
            {
                var rows = await _reader.ReadAsync(seat, SqlGroups.Read, CancellationToken.None)
                    .ConfigureAwait(false);
                states.AddRange(
                    from stored in GroupRows.DecodeAll(rows.Where(IsAsked))
                    where stored.State is not null
                    select (seat, stored.Group, stored.State!));
            }
            catch (StoreException)
            {
                failingSince = _node.Now.Elapsed;
            }
        }

        return new(states.ToLookup(stored => stored.Group.Topic), failingSince);

        bool IsAsked((GroupId Group, byte[] State) row) => topics.Contains(row.Group.Topic);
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

    /// <param name="States">The stored states in the topics that were asked for.</param>
    /// <param name="FailingSince">When the last seat became unreadable; null if none is.</param>
    private sealed record Reading(
        ILookup<TopicId, (long Seat, GroupId Group, GroupState State)> States,
        TimeSpan? FailingSince);
}
