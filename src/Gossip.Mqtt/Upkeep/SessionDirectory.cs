using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Follows the records of all nodes, and closes the connections that they end.</summary>
internal sealed class SessionDirectory(
    ListenerContext context, SessionStore store, ClientRegistry clients, ListenerRoster roster,
    RecordQuota quota, ListenerSilence silence, PeerWatch peers, SalvagedRecords salvagedRecords)
{
    private readonly ConcurrentDictionary<string, Known> _records = new();

    /// <summary>The stored amendments, by the keys of their records.</summary>
    private readonly ConcurrentDictionary<string, SessionAmendment> _amendments = new();
    private readonly ClientIdIndex _ids = new();

    /// <summary>The keys of the records that may have a shared subscription.</summary>
    private readonly ConcurrentDictionary<string, bool> _sharing = new();

    /// <summary>
    /// The forked records as of the write that <see cref="FollowLosersAsync"/> has reached. The
    /// other records can be ahead of that write or behind it.
    /// </summary>
    private readonly ConcurrentDictionary<string, SessionRecord> _forks = new();

    private volatile bool _isLoaded;

    /// <summary>
    /// Whether it has read the records that were stored at its start. Only a later write shows
    /// that, and a listener with clients writes heartbeats.
    /// </summary>
    public bool IsLoaded => _isLoaded;

    /// <summary>The records that are open or persistent.</summary>
    public IEnumerable<SessionRecord> Records => _records.Select(pair => pair.Value.Record);

    public IEnumerable<SessionRecord> Resumable
    {
        get
        {
            var now = context.ExpiredBy;
            return Records.Where(record => record.CanResumeAt(now));
        }
    }

    /// <summary>The resumable records that may have a shared subscription.</summary>
    public IEnumerable<SessionRecord> Sharing => _sharing
        .Select(pair => _records.GetValueOrDefault(pair.Key)?.Record).OfType<SessionRecord>()
        .Where(record => record.CanResumeAt(context.ExpiredBy));

    /// <summary>Returns the shared subscriptions of one user's sessions, or of all.</summary>
    public IEnumerable<string> ListSharedFilters(string? user = null) =>
        from record in Sharing
        where user is null || record.Client.Name == user
        from subscription in record.Subscriptions
        where subscription.IsShared
        select subscription.Filter;

    public SessionRecord? Find(ClientKey client) =>
        _records.GetValueOrDefault(SessionStore.KeyOf(client))?.Record;

    public IEnumerable<ClientKey> ListKeysFrom(ClientKey first) => _ids.ListFrom(first);

    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var change in store.WatchAsync(stop).ConfigureAwait(false))
        {
            var (key, value) = change;
            _isLoaded |= !change.IsInitial;
            if (SessionStore.ListenerOf(key) is { } listener)
            {
                ApplyHeartbeat(listener, value);
            }
            else if (ListenerRoster.IsOwnKey(key))
            {
                roster.Apply(key, value);
            }
            else if (SessionStore.KeyAmendedBy(key) is { } amended)
            {
                ApplyAmendment(key, amended, value?.Value ?? default);
            }
            else if (SessionStore.SalvagedIn(value) is { } salvaged)
            {
                clients.Find(salvaged.Client)?.Session?.ReconnectIfItLacks(salvaged);
            }
            else if (value is not null && QueueStore.ClientOf(key) is { } owner)
            {
                quota.UpdateQueue(key, owner.Name, value.Value.Length);
            }
            else if (value is not null && SessionRecordFormat.TryDecode(value.Value) is { } record)
            {
                quota.Update(key, record.Client.Name, value.Value.Length);
                ApplyRecord(key, record with { Author = value.Author });
            }
            else
            {
                quota.NoteExpired(key);
                RemoveRecord(key);
            }
        }
    }

    /// <summary>
    /// Salvages the records that arrive after the one that beats them. Their own node cannot do
    /// that if it gets the winner while its listener is not running.
    /// </summary>
    public async Task FollowLosersAsync(CancellationToken stop)
    {
        var writes = store.ReadWritesAsync(new() { Start = StartAt.Now }, stop);
        await foreach (var (key, value) in writes.ConfigureAwait(false))
        {
            var amended = SessionStore.KeyAmendedBy(key);
            var winner = FindForked(amended ?? key);
            var isNeeded = winner is not null || SessionStore.IsRecordKey(key);
            if (!isNeeded || await DecodeWriteAsync(amended, value, stop).ConfigureAwait(false)
                is not { } record)
            {
                continue;
            }

            if (record.Listener != context.Id && record.Version < winner?.Version)
            {
                salvagedRecords.Add(record, winner);
            }

            if (amended is null)
            {
                TrackFork(key, record);
            }
        }
    }

    /// <summary>
    /// Salvages the records that arrived before this listener ran, such as those of the catch-up at
    /// its start. The writes that precede a winner on this node may be its own ancestors.
    /// </summary>
    public async Task ReadLosersAsync(CancellationToken stop)
    {
        var winners = await store.ListForkedAsync(stop).ConfigureAwait(false);
        if (winners.Count == 0)
        {
            return;
        }

        HashSet<string> decided = [];
        var writes = store.ReadWritesAsync(new SubscribeOptions { StopAtEnd = true }, stop);
        await foreach (var (key, value) in writes.ConfigureAwait(false))
        {
            var amended = SessionStore.KeyAmendedBy(key);
            var recordKey = amended ?? key;
            if (!winners.TryGetValue(recordKey, out var winner)
                || await DecodeWriteAsync(amended, value, stop).ConfigureAwait(false)
                    is not { } record)
            {
                continue;
            }

            if (record.IsOfSameConnection(winner))
            {
                decided.Add(recordKey);
            }
            else if (decided.Contains(recordKey) && record.Version < winner.Version)
            {
                salvagedRecords.Add(record, winner);
            }
        }
    }

    public Task DeleteReplacedAsync(bool isGateOpen, CancellationToken stop) => _amendments.IsEmpty
        ? Task.CompletedTask
        : store.DeleteReplacedAsync(
            _amendments.Values, () => isGateOpen && peers.MayDeleteUnused(), stop);

    private static void Reconcile(ActiveSession session, SessionRecord stored)
    {
        if (stored.Supersedes(session.Record))
        {
            session.Control.TakeOver(isByOperator: stored.IsDeletion);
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

    private async Task<SessionRecord?> DecodeWriteAsync(
        string? amendedKey, byte[] bytes, CancellationToken stop) =>
        amendedKey is null ? SessionRecordFormat.TryDecode(bytes)
        : SessionAmendment.TryDecode(bytes) is { } amendment
            ? await salvagedRecords.CompleteAsync(amendment, stop).ConfigureAwait(false)
        : null;

    /// <summary>Either of the two readers of the topic can be ahead of the other.</summary>
    private SessionRecord? FindForked(string key)
    {
        var followed = _forks.GetValueOrDefault(key);
        return _records.GetValueOrDefault(key) is { Whole.Fork: not null } known
            && !(known.Record.Version < followed?.Version)
                ? known.Record
                : followed;
    }

    /// <summary>A record that loses when it arrives has never been the winner here.</summary>
    private void TrackFork(string key, SessionRecord record)
    {
        if (record.Version < _forks.GetValueOrDefault(key)?.Version)
        {
            return;
        }

        if (record.Fork is null)
        {
            _forks.TryRemove(key, out _);
        }
        else if (!(record.Version < _records.GetValueOrDefault(key)?.Whole.Version))
        {
            _forks[key] = record;
        }
    }

    /// <summary>A record keeps a deleted amendment, because its successor may come later.</summary>
    private void ApplyAmendment(string key, string recordKey, ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty || SessionAmendment.TryDecode(bytes) is not { } amendment)
        {
            quota.NoteExpired(key);
            _amendments.TryRemove(recordKey, out _);
            return;
        }

        quota.UpdateQueue(key, amendment.Record.Client.Name, bytes.Length);
        _amendments[recordKey] = amendment;
        if (_records.GetValueOrDefault(recordKey) is { } known && amendment.Amends(known.Whole))
        {
            silence.Reset(amendment.Record.Listener);
            Remember(recordKey, known.Whole, amendment);
        }
    }

    private void ApplyHeartbeat(long listener, LatestValue<ReadOnlyMemory<byte>>? heartbeat)
    {
        silence.NoteHeartbeat(listener, heartbeat?.Version);
        if (heartbeat is not null && listener != context.Id)
        {
            peers.Expect(heartbeat.Author);
        }
    }

    private void RemoveRecord(string key)
    {
        _forks.TryRemove(key, out _);
        if (Forget(key) is { } removed)
        {
            clients.Find(removed.Client)?.Session?.RequestSave();
        }
    }

    private void Remember(string key, SessionRecord whole, SessionAmendment? amendment)
    {
        _records[key] = new(whole, amendment);
        var subscriptions = whole.Subscriptions.Concat(amendment?.Record.Subscriptions ?? []);
        if (subscriptions.Any(subscription => subscription.IsShared))
        {
            _sharing.TryAdd(key, true);
        }
        else
        {
            _sharing.TryRemove(key, out _);
        }
    }

    private SessionRecord? Forget(string key)
    {
        _sharing.TryRemove(key, out _);
        if (_records.TryRemove(key, out var removed) && Find(removed.Whole.Client) is null)
        {
            _ids.Remove(removed.Whole.Client);
        }

        return removed?.Whole;
    }

    private void ApplyRecord(string key, SessionRecord record)
    {
        if (!record.IsSettled)
        {
            silence.Reset(record.Listener);
        }

        if (_records.GetValueOrDefault(key) is { } replaced)
        {
            salvagedRecords.Add(replaced.Record, record);
        }

        if (record.IsOpen || record.IsPersistent)
        {
            _ids.Add(record.Client);
            Remember(key, record, _amendments.GetValueOrDefault(key));
        }
        else
        {
            Forget(key);
        }

        if (clients.Find(record.Client)?.Session is { } session)
        {
            Reconcile(session, record);
        }
    }

    /// <summary>Applies an amendment only on demand, because that visits all subscriptions.
    /// </summary>
    private sealed class Known(SessionRecord whole, SessionAmendment? amendment)
    {
        public SessionRecord Whole => whole;

        public SessionRecord Record => field ??= amendment?.ApplyTo(whole) ?? whole;
    }
}
