using System.Collections.Concurrent;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Follows the records of all nodes, and closes the connections that they end.</summary>
internal sealed class SessionDirectory(
    ListenerContext context, SessionStore store, ClientRegistry clients, ParkedExchanges parked,
    RecordQuota quota, ListenerSilence silence, PeerWatch peers)
{
    private readonly ConcurrentDictionary<string, SessionRecord> _records = new();

    /// <summary>The records that are open or persistent.</summary>
    public IEnumerable<SessionRecord> Records => _records.Select(pair => pair.Value);

    public IEnumerable<SessionRecord> Resumable
    {
        get
        {
            var now = context.ExpiredBy;
            return Records.Where(record => record.CanResumeAt(now));
        }
    }

    public IEnumerable<string> SharedFilters =>
        from record in Resumable
        from subscription in record.Subscriptions
        where subscription.IsShared
        select subscription.Filter;

    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var (key, value) in store.WatchAsync(stop).ConfigureAwait(false))
        {
            if (SessionStore.ListenerOf(key) is { } listener)
            {
                ApplyHeartbeat(listener, value?.Author);
            }
            else if (value is not null && QueueStore.ClientOf(key) is { } owner)
            {
                quota.Update(key, owner.Name, value.Value.Length);
            }
            else if (value is not null && SessionRecordFormat.TryDecode(value.Value) is { } record)
            {
                quota.Update(key, record.Client.Name, value.Value.Length);
                ApplyRecord(key, record);
            }
            else
            {
                quota.NoteExpired(key);
                RemoveRecord(key);
            }
        }
    }

    private static void Reconcile(ActiveSession session, SessionRecord stored)
    {
        if (stored.Supersedes(session.Record))
        {
            session.Control.Close(Reason.SessionTakenOver);
        }
        else if (stored.IsSettled && stored.IsOfSameConnection(session.Record))
        {
            session.RequestSave();
            if (session.Record.Will is not null)
            {
                session.Control.CloseAfterFalseWill();
            }
        }
    }

    private void ApplyHeartbeat(long listener, string? node)
    {
        if (node is not null && listener != context.Id)
        {
            silence.Reset(listener);
            peers.Expect(node);
        }
    }

    private void RemoveRecord(string key)
    {
        if (_records.TryRemove(key, out var removed))
        {
            parked.Remove(removed.Client);
            clients.Find(removed.Client)?.Session?.RequestSave();
        }
    }

    private void ApplyRecord(string key, SessionRecord record)
    {
        if (!record.IsSettled)
        {
            silence.Reset(record.Listener);
        }

        if (record.IsOpen || record.IsPersistent)
        {
            _records[key] = record;
        }
        else
        {
            _records.TryRemove(key, out _);
        }

        parked.RemoveIfSuperseded(record);
        if (clients.Find(record.Client)?.Session is { } session)
        {
            Reconcile(session, record);
        }
    }
}
