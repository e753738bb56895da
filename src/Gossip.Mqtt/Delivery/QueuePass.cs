using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>Reads a part of the topic once, and extends the queues of absent sessions.</summary>
internal sealed class QueuePass(
    ListenerContext context, MessageStore messages, FilterTree<AbsentSession> tree, QueueRoom room)
{
    /// <summary>About what the topic adds to a message.</summary>
    private const int MessageOverhead = 256;

    private readonly Dictionary<AbsentSession, Draft> _drafts = [];
    private readonly List<AbsentSession> _matches = [];
    private int _full;

    /// <summary>Returns about how many bytes it has read.</summary>
    public async Task<long> RunAsync(
        IEnumerable<AbsentSession> sessions, TopicPlace end, CancellationToken stop)
    {
        foreach (var session in sessions)
        {
            session.Join(tree);
            _drafts[session] = new(session.Queue, session.Place);
        }

        var reached = _drafts.Values.Select(draft => draft.Place).Aggregate(TopicPlace.Earlier);
        var bytes = 0L;
        await foreach (var step in
            PassReader.ReadAsync(messages, reached, end, stop).ConfigureAwait(false))
        {
            reached = step.Reached;
            bytes += MessageOverhead + (step.Message?.Content.Size ?? 0);
            if (step.Message is { Content.Qos: > 0 } message)
            {
                await OfferAsync(message, stop).ConfigureAwait(false);
            }

            if (_full == _drafts.Count)
            {
                break;
            }
        }

        await CommitAsync(reached, stop).ConfigureAwait(false);
        return bytes;
    }

    private async ValueTask OfferAsync(PlacedMessage message, CancellationToken stop)
    {
        QueuedMessage? common = null;
        tree.Match(message.Content.Name, _matches);
        foreach (var session in _matches)
        {
            if (_drafts.GetValueOrDefault(session) is not { Queue.IsFull: false } draft
                || !message.After.IsAfter(draft.Place) || !IsNeeded(session, draft, message))
            {
                continue;
            }

            var copy = await FindOwnCursorAsync(session, message, stop).ConfigureAwait(false)
                is { } cursor
                ? QueuedMessage.Of(message, cursor)
                : common ??= QueuedMessage.Of(message);
            if (TryAdd(session.Record.Client.Name, draft, copy))
            {
                draft.Place = message.After;
            }
            else
            {
                MarkFull(session, draft, TopicPlace.Later(draft.Place, message.Before));
            }
        }
    }

    /// <summary>
    /// A retained message that the client has had is still needed after other messages, because one
    /// of them may be an older value of its name.
    /// </summary>
    private static bool IsNeeded(AbsentSession session, Draft draft, PlacedMessage message) =>
        !session.Covers(message) || (message.Content.IsRetained && !draft.Queue.Messages.IsEmpty);

    /// <summary>
    /// A copy's cursor must cover all earlier copies, also those from another node's order. Returns
    /// null if the message's cursor does so.
    /// </summary>
    private async ValueTask<string?> FindOwnCursorAsync(
        AbsentSession session, PlacedMessage message, CancellationToken stop)
    {
        if (session.AdoptedEnd is not { } adopted)
        {
            return null;
        }

        var after = await messages.ResolveAsync(StartAt.After(message.After.Cursor), stop)
            .ConfigureAwait(false);
        if (SharedReading.Includes(after, adopted))
        {
            session.AdoptedEnd = null;
            return null;
        }

        return await SharedReading.Union(after, adopted).GetCursorAsync(stop).ConfigureAwait(false);
    }

    private void MarkFull(AbsentSession session, Draft draft, TopicPlace end)
    {
        // The place may stay for days, so it must not keep its message in memory.
        draft.Place = end.Last is null ? end : new(end.Next, end.Cursor);
        draft.Queue = draft.Queue with { IsFull = true };
        session.Leave(tree);
        context.Reports.ReportFullQueue(session.Record.Client, draft.Queue.Bytes);
        _full++;
    }

    private bool TryAdd(string name, Draft draft, QueuedMessage copy)
    {
        if (!room.Admits(name, draft.Queue, copy.Bytes.Length) && Clocks.IsReliable(context.Node))
        {
            Replace(draft.Queue.WithoutExpired(context.ExpiredBy));
        }

        var fits = room.Admits(name, draft.Queue, copy.Bytes.Length);
        if (fits)
        {
            Replace(draft.Queue.Add(copy));
        }

        return fits;

        void Replace(OfflineQueue queue)
        {
            room.Charge(name, queue.Bytes - draft.Queue.Bytes);
            draft.Queue = queue;
        }
    }

    /// <summary>
    /// Only now is it known what retention has deleted ahead of the pass, so a client that resumes
    /// must not see a draft.
    /// </summary>
    private async Task CommitAsync(TopicPlace reached, CancellationToken stop)
    {
        var chooser = new QueueChooser(messages);
        foreach (var (session, draft) in _drafts)
        {
            var queue = draft.Queue;
            var place = queue.IsFull ? draft.Place : TopicPlace.Later(draft.Place, reached);
            if (place != session.Place)
            {
                var deleted = await chooser.CountDeletedAsync(session.Record, queue, stop)
                    .ConfigureAwait(false);
                queue = queue with { End = place.Cursor, Missed = queue.Missed + deleted };
            }

            session.Queue = queue;
            session.Place = place;
        }
    }

    private sealed class Draft(OfflineQueue queue, TopicPlace place)
    {
        public OfflineQueue Queue { get; set; } = queue;

        public TopicPlace Place { get; set; } = place;
    }
}
