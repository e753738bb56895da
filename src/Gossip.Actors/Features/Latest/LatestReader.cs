using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Feeds the stored entries of a topic to its <see cref="LatestState"/>. Only one read may run at a
/// time. Other threads use the properties while they hold <see cref="Gate"/>.
/// </summary>
internal sealed class LatestReader
{
    private const int PageEntries = 1024;

    private readonly IEntryStore _store;
    private readonly TopicId _topic;
    private readonly Func<TimeSpan> _elapsed;
    private readonly LatestMemory.Share? _share;
    private long _position;
    private long _countedUpTo;
    private long _forgettableBytes;
    private bool _isClosed;
    private long? _removals;

    public LatestReader(
        IEntryStore store, TopicId topic, CoverRelease release, Func<TimeSpan> elapsed,
        LatestMemory.Share? share = null)
    {
        _share = share;
        _store = store;
        _topic = topic;
        _elapsed = elapsed;
        Release = release;
        Table = new(Watchers);
        State = new(Table);
    }

    public Lock Gate { get; } = new();

    public LatestWatchers Watchers { get; } = new();

    public LatestTable Table { get; }

    /// <summary>The state to which <see cref="Table"/> belongs.</summary>
    public LatestState State { get; private set; }

    public CoverRelease Release { get; }

    /// <summary>Occurs with each entry that is read, in some cases more than once.</summary>
    public event Action<DeliveredEntry>? EntryRead;

    public long Malformed { get; private set; }

    /// <summary>The last entry that had a malformed message.</summary>
    public Dot? LastMalformed { get; private set; }

    /// <summary>Returns the winning write of a key, even a deletion or an expired one.</summary>
    public KeyedWrite? FindWinner(string key)
    {
        lock (Gate)
        {
            return Table.Find(key);
        }
    }

    /// <summary>Applies all that was delivered when the topic made a report.</summary>
    /// <param name="delivery">The report.</param>
    /// <param name="policy">The policy of an owned topic.</param>
    /// <param name="removals">Changes when entries are erased, withdrawn, lost or restored.</param>
    /// <param name="stop">Cancels the read.</param>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task ReadAsync(
        StatusView.Delivery delivery, PolicyView? policy, long removals, CancellationToken stop)
    {
        try
        {
            if (removals == _removals
                && await TryAdvanceAsync(State, delivery, policy, stop).ConfigureAwait(false))
            {
                return;
            }
        }
        catch (OutOfMemoryException)
        {
            // An entry may be applied only in part, so the next read starts from the beginning.
            _removals = null;
            throw;
        }

        // If the store fails below, the next read starts from the beginning again.
        _removals = null;
        _position = 0;
        var state = new LatestState(Table, _share is null ? null : _share.Memory.CopyValue);
        await AddFormerSnapshotsAsync(state, delivery, stop).ConfigureAwait(false);
        await TryAdvanceAsync(state, delivery, policy, stop).ConfigureAwait(false);
        _removals = removals;
    }

    /// <summary>Stops counting the memory of deletions that the next snapshot will omit.</summary>
    public void Discount(long forgettableBytes)
    {
        _forgettableBytes = forgettableBytes;
        ReportMemory(State);
    }

    /// <summary>Stops counting the memory of this topic.</summary>
    public void Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            _share?.Update(0, 0);
        }
    }

    private void ReportMemory(LatestState state)
    {
        if (!_isClosed)
        {
            _share?.Update(
                Math.Max(0, Table.MemoryBytes - _forgettableBytes), state.UnsettledBytes);
        }
    }

    private async ValueTask<bool> TryAdvanceAsync(
        LatestState state, StatusView.Delivery delivery, PolicyView? policy, CancellationToken stop)
    {
        lock (Gate)
        {
            if (!state.TryFollow(delivery, policy))
            {
                return false;
            }
        }

        while (_position < delivery.Position)
        {
            stop.ThrowIfCancellationRequested();
            var count = (int)Math.Min(PageEntries, delivery.Position - _position);
            var page = await _store
                .ReadDeliveredAsync(_topic, _position, count, TopicReader.DefaultPageBytes, stop)
                .ConfigureAwait(false);
            foreach (var entry in page.TakeWhile(entry => entry.Position <= delivery.Position))
            {
                EntryRead?.Invoke(entry);
                Apply(state, entry);
            }

            var last = page.IsEmpty ? delivery.Position : page[^1].Position;
            _position = Math.Min(last, delivery.Position);
        }

        lock (Gate)
        {
            var counting = state.Counting;
            if (!state.TrySettle())
            {
                return false;
            }

            if (!ReferenceEquals(state.Counting, counting))
            {
                _forgettableBytes = 0;
            }

            State = state;
            ReportMemory(state);
            Release.Follow(state, _elapsed());
            return true;
        }
    }

    private void Apply(LatestState state, DeliveredEntry delivered)
    {
        lock (Gate)
        {
            var malformed = state.Apply(delivered.Entry);
            ReportMemory(state);
            if (malformed > 0 && delivered.Position > _countedUpTo)
            {
                Malformed += malformed;
                LastMalformed = delivered.Entry.Dot;
                _countedUpTo = delivered.Position;
            }
        }
    }

    /// <summary>
    /// Withdrawn entries are no longer delivered, but they stay in the store. A snapshot of which
    /// an older release has erased a part is left only in memory.
    /// </summary>
    private async Task AddFormerSnapshotsAsync(
        LatestState state, StatusView.Delivery delivery, CancellationToken stop)
    {
        foreach (var snapshot in State.Counting)
        {
            state.AddWithdrawn(snapshot);
        }

        foreach (var place in Release.ReliedOn.Except(State.Counting.Select(s => s.Place))
            .Where(place => place.Last >= delivery.EndOf(place.Log)).OrderBy(place => place.Log))
        {
            var assembler = new SnapshotAssembler(new WriteCopier().Copy);
            await foreach (var entry in _store
                .ScanAsync(_topic, place.Log, place.First, place.Last, stop).ConfigureAwait(false))
            {
                foreach (var part in entry.Payloads.Where(LatestHeaders.IsSnapshot))
                {
                    if (assembler.TryAdd(entry.Dot, part, out var whole) && whole?.Place == place)
                    {
                        state.AddWithdrawn(whole);
                    }
                }
            }
        }
    }
}
