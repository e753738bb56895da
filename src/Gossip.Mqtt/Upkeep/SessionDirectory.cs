using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Follows the records of all nodes, and closes the connections that they end.</summary>
internal sealed class SessionDirectory(
    ListenerContext context, SessionStore store, ClientRegistry clients, ListenerRoster roster,
    RecordQuota quota, ListenerSilence silence, PeerWatch peers)
{
    private readonly ConcurrentDictionary<string, Known> _records = new();

    /// <summary>The stored amendments, by the keys of their records.</summary>
    private readonly ConcurrentDictionary<string, SessionAmendment> _amendments = new();
    private readonly ClientIdIndex _ids = new();

    /// <summary>What replaced records had to add to their sessions, until it is stored.</summary>
    private readonly ConcurrentDictionary<string, SessionRecord> _salvaged = new();

    private bool _hasReadLosers;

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

    public IEnumerable<string> SharedFilters =>
        from record in Resumable
        from subscription in record.Subscriptions
        where subscription.IsShared
        select subscription.Filter;

    public SessionRecord? Find(ClientKey client) =>
        _records.GetValueOrDefault(SessionStore.KeyOf(client))?.Record;

    public IEnumerable<ClientKey> FindKeys(string id) => _ids.Find(id);

    public async Task RunAsync(CancellationToken stop)
    {
        await foreach (var change in store.WatchAsync(stop).ConfigureAwait(false))
        {
            var (key, value) = change;
            if (SessionStore.ListenerOf(key) is { } listener)
            {
                roster.ApplyHeartbeat(value);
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
                if (!change.IsInitial && record.IsOfOlderRelease)
                {
                    roster.AddOlder(value.Author);
                }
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
            if (_records.GetValueOrDefault(amended ?? key) is not { Whole.Fork: not null } winner)
            {
                continue;
            }

            var record = await DecodeWriteAsync(amended, value, stop).ConfigureAwait(false);
            if (record is not null && record.Listener != context.Id
                && record.Version < winner.Whole.Version)
            {
                Salvage(amended ?? key, record, winner.Record);
            }
        }
    }

    /// <summary>
    /// Salvages the records that arrived before this listener ran, such as those of the catch-up at
    /// its start. The writes that precede a winner on this node may be its own ancestors.
    /// </summary>
    public async Task ReadLosersOnceAsync(CancellationToken stop)
    {
        var winners = _hasReadLosers ? [] : await store.ListForkedAsync(stop).ConfigureAwait(false);
        if (winners.Count > 0)
        {
            await ReadLosersAsync(winners, stop).ConfigureAwait(false);
        }

        _hasReadLosers = true;
    }

    public Task DeleteReplacedAsync(bool isGateOpen, CancellationToken stop) => _amendments.IsEmpty
        ? Task.CompletedTask
        : store.DeleteReplacedAsync(
            _amendments.Values, () => isGateOpen && peers.MayDeleteUnused(), stop);

    /// <summary>Stores what the clients' next connections take over from replaced records.
    /// </summary>
    public async Task SaveSalvagedAsync(CancellationToken stop)
    {
        if (_salvaged.ToArray() is [_, ..] pending)
        {
            List<SessionRecord> needed = [];
            foreach (var (_, record) in pending)
            {
                var stored =
                    await store.FindSalvagedAsync(record.Client, stop).ConfigureAwait(false);
                if (stored is null || ReferenceEquals(SessionFork.Prefer(record, stored), record))
                {
                    needed.Add(record);
                }
            }

            if (needed.Count > 0)
            {
                await store.SaveSalvagedAsync(needed, stop).ConfigureAwait(false);
            }

            Array.ForEach(pending, pair => _salvaged.TryRemove(pair));
        }
    }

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

    private async Task ReadLosersAsync(
        Dictionary<string, SessionRecord> winners, CancellationToken stop)
    {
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
                Salvage(recordKey, record, winner);
            }
        }
    }

    private async Task<SessionRecord?> DecodeWriteAsync(
        string? amendedKey, byte[] bytes, CancellationToken stop) => amendedKey is null
        ? SessionRecordFormat.TryDecode(bytes)
        : await CompleteLoserAsync(amendedKey, bytes, stop).ConfigureAwait(false);

    /// <summary>
    /// Applies a late amendment to its salvaged record. If there is none, the winner already has
    /// the subscriptions of that record.
    /// </summary>
    private async Task<SessionRecord?> CompleteLoserAsync(
        string key, byte[] bytes, CancellationToken stop)
    {
        if (SessionAmendment.TryDecode(bytes) is not { } amendment)
        {
            return null;
        }

        var salvaged = _salvaged.GetValueOrDefault(key)
            ?? await store.FindSalvagedAsync(amendment.Record.Client, stop).ConfigureAwait(false);
        return salvaged?.IsOfSameConnection(amendment.Record) == true
            ? (amendment with { Base = 0 }).ApplyTo(salvaged)
            : amendment.Record;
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
            _records[recordKey] = new(known.Whole, amendment);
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

    private void Salvage(string key, SessionRecord loser, SessionRecord winner)
    {
        if (SessionFork.Salvage(loser, winner) is { } salvaged
            && loser.CanResumeAt(context.ExpiredBy))
        {
            _salvaged.AddOrUpdate(key, salvaged, (_, other) => SessionFork.Prefer(salvaged, other));
        }
    }

    private void RemoveRecord(string key)
    {
        if (Forget(key) is { } removed)
        {
            clients.Find(removed.Client)?.Session?.RequestSave();
        }
    }

    private SessionRecord? Forget(string key)
    {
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
            Salvage(key, replaced.Record, record);
        }

        if (record.IsOpen || record.IsPersistent)
        {
            _ids.Add(record.Client);
            _records[key] = new(record, _amendments.GetValueOrDefault(key));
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
