using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Collects the messages of all absent sessions in the background, so that other clients' traffic
/// neither delays a resume nor evicts what waits for it. It reads behind the live reader, and reads
/// nothing while no session is absent.
/// </summary>
internal sealed class OfflineQueues(
    ListenerContext context, string topic, MessageStore messages, QueueStore store,
    QueueSaver saver)
{
    /// <summary>A session that resumes reads at most about this much of the traffic.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private const int CursorsReserve = 16 * 1024;

    /// <summary>A store that hangs must not keep the listener from stopping.</summary>
    private static readonly TimeSpan LastSaveTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<ClientKey, AbsentSession> _sessions = new();
    private readonly FilterTree<AbsentSession> _tree = new();
    private TopicPlace _lastEnd = TopicPlace.Beginning;

    /// <summary>The end of the last extension that has finished.</summary>
    private volatile TopicPlace? _collectedTo;

    /// <summary>Returns null until an absent session's queue is loaded. Thread-safe.</summary>
    public WaitingCount? CountWaiting(SessionRecord record)
    {
        if (!OfflineQueue.FiltersOf(record).Any())
        {
            return new(0, MayHaveMore: false);
        }

        if (_sessions.GetValueOrDefault(record.Client) is not { } session
            || session.Record.Version != record.Version)
        {
            return null;
        }

        var isBehind = _collectedTo?.IsAfter(session.Place) != false;
        var (queue, now) = (session.Queue, context.ExpiredBy);
        var count = queue.Messages.Count(message => !(message.ExpiresAt <= now));
        return new(count, isBehind || queue.IsFull);
    }

    /// <summary>Returns where a session resumes, and what it may have lost. Thread-safe.</summary>
    public async Task<(TopicPlace Start, long MissedEntries)> FindStartAsync(
        SessionRecord record, CancellationToken stop)
    {
        var chooser = new QueueChooser(messages);
        var (own, stored) = await FindQueuesAsync(record, chooser, stop).ConfigureAwait(false);
        var (queue, missed) =
            await chooser.ChooseAsync(record, [own, stored], stop).ConfigureAwait(false);
        var place = await chooser.FindPlaceAsync(record, record.Cursor, stop).ConfigureAwait(false);
        if (queue.End == record.Cursor && queue.Messages.IsEmpty)
        {
            return (place, missed);
        }

        var end = await chooser.FindPlaceAsync(record, queue.End, stop).ConfigureAwait(false);
        var copies = await PlaceCopiesAsync(record, queue, stop).ConfigureAwait(false);
        var start = new TopicPlace(default, record.Cursor)
        {
            Stored = place.Stored,
            Shortcut = new(copies, end),
        };
        return (start, missed);
    }

    /// <summary>Brings the queues up to a place. Only one call may run at a time.</summary>
    /// <param name="records">The records of all sessions that can resume.</param>
    /// <param name="end">The place of the live reader.</param>
    /// <param name="stop">Cancels the work.</param>
    public async Task ExtendAsync(
        IEnumerable<SessionRecord> records, TopicPlace end, CancellationToken stop)
    {
        await FollowAsync(records, stop).ConfigureAwait(false);

        // The sessions that are far behind get their own pass, so that the others stay current.
        var groups = _sessions.Select(pair => pair.Value)
            .Where(session => session.IsCollecting && end.IsAfter(session.Place))
            .ToLookup(session => _lastEnd.IsAfter(session.Place));
        _lastEnd = end;
        foreach (var group in groups.OrderBy(group => group.Key))
        {
            var pass = new QueuePass(context, messages, _tree, MeasureRoom());
            saver.NoteTraffic(await pass.RunAsync(group, end, stop).ConfigureAwait(false));
        }

        _collectedTo = end;
        await saver.SaveIfDueAsync(_sessions, stop).ConfigureAwait(false);
    }

    /// <summary>Saves the changed queues. Call it after the last extension has ended.</summary>
    public async Task SaveChangedAsync()
    {
        using var timeout = new CancellationTokenSource(LastSaveTimeout, context.Time);
        var changed = _sessions.Values.Where(session => session.IsChanged);
        try
        {
            await saver.SaveAllAsync(changed, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is OperationCanceledException or GossipException { Code: GossipErrorCodes.Stopped })
        {
            // The next start reads the missing messages from the topic.
        }
    }

    private async Task<(OfflineQueue? Own, OfflineQueue? Stored)> FindQueuesAsync(
        SessionRecord record, QueueChooser chooser, CancellationToken stop)
    {
        var own = _sessions.GetValueOrDefault(record.Client)?.Queue;
        var stored = await store.FindAsync(record.Client, stop).ConfigureAwait(false);
        return (
            await chooser.FitAsync(record, own, stop).ConfigureAwait(false),
            await chooser.FitAsync(record, stored, stop).ConfigureAwait(false));
    }

    private async Task<List<PlacedMessage>> PlaceCopiesAsync(
        SessionRecord record, OfflineQueue queue, CancellationToken stop)
    {
        List<PlacedMessage> copies = [];
        HashSet<string> ids = [];
        var before = new TopicPlace(default, record.Cursor);
        foreach (var copy in queue.Messages)
        {
            var after = before.AfterCopy(copy.ToMessage(topic));
            if (ids.Add(after.Last!.Id)
                && await messages.PlaceAsync(before, after, stop).ConfigureAwait(false) is { } next)
            {
                copies.Add(copy.NeedsCorrection
                    ? await messages.CorrectAsync(next, stop).ConfigureAwait(false)
                    : next);
                before = after;
            }
        }

        return copies;
    }

    private async Task FollowAsync(IEnumerable<SessionRecord> records, CancellationToken stop)
    {
        var replaced = saver.RemoveReplaced();
        var chooser = new QueueChooser(messages);
        HashSet<ClientKey> kept = [];
        foreach (var record in records)
        {
            var known = _sessions.GetValueOrDefault(record.Client);
            var isAbsent = record.DisconnectedAt is not null;
            if (ReferenceEquals(known?.Record, record) && !replaced.Contains(record.Client))
            {
                kept.Add(record.Client);
            }
            else if ((isAbsent || known is not null) && OfflineQueue.FiltersOf(record).Any()
                && await LoadAsync(record, chooser, stop).ConfigureAwait(false) is { } session)
            {
                known?.Leave(_tree);
                _sessions[record.Client] = session;
                kept.Add(record.Client);
            }
        }

        foreach (var (client, session) in _sessions.Where(pair => !kept.Contains(pair.Key)))
        {
            session.Leave(_tree);
            _sessions.TryRemove(client, out _);
        }
    }

    /// <summary>Prefers the stored queue, so that one node's write saves it for all.</summary>
    /// <returns>Null if the client is connected and has passed its queue.</returns>
    private async Task<AbsentSession?> LoadAsync(
        SessionRecord record, QueueChooser chooser, CancellationToken stop)
    {
        var (own, stored) = await FindQueuesAsync(record, chooser, stop).ConfigureAwait(false);
        if (record.DisconnectedAt is null && (own ?? stored) is null)
        {
            return null;
        }

        var (queue, _) =
            await chooser.ChooseAsync(record, [stored, own], stop).ConfigureAwait(false);
        var end = await chooser.FindPlaceAsync(record, queue.End, stop).ConfigureAwait(false);
        var isOwn = ReferenceEquals(queue, own);
        return new(record, queue, end)
        {
            Saved = isOwn ? null : queue,
            BeatsStored = isOwn && stored is not null,
        };
    }

    private QueueRoom MeasureRoom()
    {
        var options = context.Options;
        var memoryLimit = NodeStore.LatestMemoryLimit(context.Node);
        var bytesMax = Math.Min(options.MaxAllQueuesBytes, memoryLimit / 4);

        // A queue is stored as one payload, together with its cursors.
        var payloadLimit = context.PayloadLimit;
        var fitting = payloadLimit - Math.Min(CursorsReserve, payloadLimit / 2);
        var room = new QueueRoom(Math.Min(options.MaxQueueBytes, fitting), bytesMax);
        foreach (var (client, session) in _sessions)
        {
            room.Charge(client.Name, session.Queue.Bytes);
        }

        return room;
    }
}
