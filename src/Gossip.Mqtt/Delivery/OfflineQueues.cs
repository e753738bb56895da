using System.Collections.Concurrent;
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
    ListenerContext context, MessageStore messages, QueueStore store, QueueSaver saver)
{
    /// <summary>A session that resumes reads at most about this much of the traffic.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<ClientKey, AbsentSession> _sessions = new();
    private readonly FilterTree<AbsentSession> _tree = new();
    private Bookmark _lastEnd = Bookmark.Beginning;

    /// <summary>Returns where a session resumes, and what it may have lost. Thread-safe.</summary>
    public async Task<(Bookmark Start, long MissedEntries)> FindStartAsync(
        SessionRecord record, CancellationToken stop)
    {
        var stored = await store.FindAsync(record, stop).ConfigureAwait(false);
        var (queue, end, missed) = await new QueueEnds(messages)
            .ChooseAsync(record, [FindOwn(record), stored], stop).ConfigureAwait(false);
        if (queue.End == record.Cursor && queue.Messages.IsEmpty)
        {
            return (end, missed);
        }

        var place = await messages.FindPlaceAsync(record, stop).ConfigureAwait(false);
        var start = new Bookmark(default, record.Cursor)
        {
            Stored = place.Stored,
            Shortcut = new(queue, end),
        };
        return (start, missed);
    }

    /// <summary>Brings the queues up to a place. Only one call may run at a time.</summary>
    /// <param name="records">The records of all sessions that can resume.</param>
    /// <param name="end">The place of the live reader.</param>
    /// <param name="stop">Cancels the work.</param>
    public async Task ExtendAsync(
        IEnumerable<SessionRecord> records, Bookmark end, CancellationToken stop)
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

        await saver.SaveIfDueAsync(_sessions, stop).ConfigureAwait(false);
    }

    private static bool IsAbsent(SessionRecord record) => record.DisconnectedAt is not null
        && new SubscriptionList(record.Client, record.Subscriptions).WantsStored;

    private OfflineQueue? FindOwn(SessionRecord record) =>
        _sessions.GetValueOrDefault(record.Client)?.Queue.RemainderFor(record);

    private async Task FollowAsync(IEnumerable<SessionRecord> records, CancellationToken stop)
    {
        var replaced = saver.RemoveReplaced();
        var ends = new QueueEnds(messages);
        HashSet<ClientKey> kept = [];
        foreach (var record in records)
        {
            var known = _sessions.GetValueOrDefault(record.Client);
            if (ReferenceEquals(known?.Record, record) && !replaced.Contains(record.Client))
            {
                kept.Add(record.Client);
            }
            else if (IsAbsent(record) || FindOwn(record) is not null)
            {
                var session = await LoadAsync(record, ends, stop).ConfigureAwait(false);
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

    /// <summary>
    /// Prefers the stored queue. All nodes then have the same cursors for its messages, so a client
    /// that has received some of them at one node gets the rest at another.
    /// </summary>
    private async Task<AbsentSession> LoadAsync(
        SessionRecord record, QueueEnds ends, CancellationToken stop)
    {
        var own = FindOwn(record);
        var stored = await store.FindAsync(record, stop).ConfigureAwait(false);
        var (queue, end, _) =
            await ends.ChooseAsync(record, [stored, own], stop).ConfigureAwait(false);
        return new(record, queue, end) { Saved = ReferenceEquals(queue, own) ? null : queue };
    }

    private QueueRoom MeasureRoom()
    {
        var options = context.Options;
        var bytesMax = Math.Min(options.MaxAllQueuesBytes, context.Node.LatestMemoryLimit / 4);
        var room = new QueueRoom(options.MaxQueueBytes, bytesMax);
        foreach (var (client, session) in _sessions)
        {
            room.Charge(client.Name, session.Queue.Bytes);
        }

        return room;
    }
}
