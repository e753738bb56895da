using System.Runtime.CompilerServices;

namespace Gossip.Actors;

/// <summary>
/// Named consumer of a topic, whose position the node stores: acknowledged entries are not
/// delivered again, also after a restart; all others are. One reader at a time. Reads,
/// acknowledgements and resets wait through an outage of the store.
/// </summary>
public sealed class Subscription : IDurableSubscription
{
    /// <summary>Longest name, in characters; it is used in paths and tables.</summary>
    public const int NameLengthMax = 128;

    private static int _readers;

    private readonly GossipNode _node;
    private readonly StoreAccess _storage;
    private readonly SubscriptionReaders _leases;
    private readonly PassedWithdrawals _withdrawals;
    private readonly TopicId _id;
    private readonly string? _reader;
    private readonly SemaphoreSlim _writing = new(1);
    private MessageOffset _start;
    private volatile HandledSlots _handled = HandledSlots.None;
    private long _position;
    private volatile int _payloads;
    private SubscriptionReaders.Lease? _lease;
    private CancellationToken _reading;

    private Subscription(
        GossipNode node, StoreAccess storage, SubscriptionReaders leases, TopicId id,
        TopicName topic, string name, string? reader)
    {
        (_node, _storage) = (node, storage);
        _leases = leases;
        _withdrawals = new(storage, id);
        (_id, Topic, Name, _reader) = (id, topic, name, reader);
    }

    public TopicName Topic { get; }

    public string Name { get; }

    /// <summary>The last position that was acknowledged; 0 before the first.</summary>
    public long Position => Interlocked.Read(ref _position);

    /// <summary>
    /// How many payloads of the entry at the next position are acknowledged too. <see
    /// cref="ReadAsync"/> returns that entry whole, and the reader skips these payloads.
    /// Erased ones among them are empty.
    /// </summary>
    public int AcknowledgedPayloads => _payloads;

    private MessageOffset Offset => new(Position, _payloads);

    /// <summary>How many entries after the acknowledged position can be read.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<long> LagAsync(CancellationToken stop = default) =>
        _node.CountAsync(Topic, Position, stop);

    /// <summary>
    /// Returns all entries after the acknowledged position, then new ones as they arrive: each
    /// once, in causal order. No other reader can read the subscription meanwhile.
    /// </summary>
    /// <exception cref="GossipException">
    /// subscription-taken: another reads it, or took over, and since when; store-…; stopped, when
    /// the node stops.
    /// </exception>
    public async IAsyncEnumerable<DeliveredEntry> ReadAsync(
        [EnumeratorCancellation] CancellationToken stop = default)
    {
        using var progress =
            new ReaderProgress(ReaderKind.Subscription, Name) { Cancellation = stop };
        await foreach (var entry in
            FollowAsync(progress, TopicReader.DefaultPageBytes, stop).ConfigureAwait(false))
        {
            if (!_handled.Covers(entry))
            {
                yield return _payloads > 0 && entry.Position == Position + 1
                    ? entry with { SkippedPlaces = _payloads }
                    : entry;
            }
        }
    }

    async IAsyncEnumerable<IncomingEntry> IDurableSubscription.FollowAsync(
        ReadPolicy policy, ReaderProgress progress, [EnumeratorCancellation] CancellationToken stop)
    {
        var incoming = _node.Incoming.Waiting(stop);
        var selection = policy.HasCursors ? null : incoming.SelectionOf(_id, policy);
        await foreach (var entry in
            FollowAsync(progress, policy.PageBytes, stop).ConfigureAwait(false))
        {
            // Cursors depend on the start, which is known only once this reader has the lease.
            selection ??= await OpenSelectionAsync(incoming, policy, stop).ConfigureAwait(false);
            var selected = await selection.SelectAsync(entry, stop).ConfigureAwait(false);
            yield return _handled.CountIn(entry) is > 0 and var handled
                ? selected with { Handled = handled }
                : selected;
        }
    }

    private async Task<MessageSelection> OpenSelectionAsync(
        IncomingPipeline incoming, ReadPolicy policy, CancellationToken stop)
    {
        var start = new ReadStart(_start)
        {
            Withdrawn = await _node.StoreWaits
                .RepeatAsync(() => _withdrawals.ReadAsync(Name, stop), stop).ConfigureAwait(false),
        };
        var session =
            await incoming.OpenAsync(Topic, start, policy, null, stop).ConfigureAwait(false);
        return session.Selection;
    }

    private async IAsyncEnumerable<DeliveredEntry> FollowAsync(
        ReaderProgress progress, int pageBytes, [EnumeratorCancellation] CancellationToken stop)
    {
        using var lease = await _leases
            .TakeAsync((_id, Name), _reader ?? NewReader(), progress, stop)
            .ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, lease.Lost);
        _reading = stop;

        // Another reader may have acknowledged entries since this was opened.
        await ((IDurableSubscription)this).ReloadAsync(stop).ConfigureAwait(false);
        _lease = lease;
        _start = Offset;
        _handled = await _node.StoreWaits
            .RepeatAsync(
                () => _storage.AskAsync(
                    store => HandledSlots.ReadAsync(store, _id, Name, _start.Position, stop)),
                stop)
            .ConfigureAwait(false);
        var entries = _node.FollowAsync(Topic, _start, progress, pageBytes, ended.Token)
            .GetAsyncEnumerator(ended.Token);
        await using var _ = entries.ConfigureAwait(false);
        while (await lease.GuardAsync(entries.MoveNextAsync()).ConfigureAwait(false))
        {
            yield return entries.Current;
        }
    }

    /// <summary>Completes when the subscription has no reader.</summary>
    /// <exception cref="GossipException">
    /// subscription-taken: another reader goes on; the message names it and its start.
    /// </exception>
    internal Task WaitUntilFreeAsync(CancellationToken stop = default) =>
        _leases.WaitUntilFreeAsync((_id, Name), stop);

    /// <summary>Ends the current reader, which gets subscription-taken.</summary>
    public void TakeOver() =>
        _leases.TakeOver((_id, Name), _reader ?? NewReader());

    /// <summary>
    /// Acknowledges all entries up to a position; durable when the task completes. A position below
    /// the current one changes nothing: to go back, call
    /// <see cref="ResetAsync(long, CancellationToken)"/>.
    /// </summary>
    /// <exception cref="GossipException">
    /// position-ahead, subscription-taken (by another reader), store-…, stopped.
    /// </exception>
    public Task AcknowledgeAsync(long position, CancellationToken stop = default) =>
        ((IDurableSubscription)this).AcknowledgeAsync(new(position, 0), stop);

    /// <summary>Sets the position, forward or back; 0 is before the first entry.</summary>
    /// <exception cref="GossipException">
    /// position-ahead, subscription-taken (by another reader), store-…, stopped.
    /// </exception>
    public Task ResetAsync(long position, CancellationToken stop = default) =>
        _node.StoreWaits.RepeatAsync(() => MoveAsync(position, 0, mayGoBack: true, stop), stop);

    /// <summary>
    /// Sets the position to one payload of an entry, forward or back. The later payloads of that
    /// entry remain unacknowledged.
    /// </summary>
    /// <param name="position">Position of the entry.</param>
    /// <param name="index">Index of the last payload that is acknowledged, from 0.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="GossipException">
    /// position-ahead, subscription-taken (by another reader), store-…, stopped.
    /// </exception>
    public Task ResetAsync(long position, int index, CancellationToken stop = default) =>
        _node.StoreWaits.RepeatAsync(() => MoveAfterAsync(position, index, stop), stop);

    private async Task MoveAfterAsync(long position, int index, CancellationToken stop)
    {
        var count = await _node.ReaderOf(Topic)
            .CountMessagesAsync(Topic, new(position, index), stop).ConfigureAwait(false);
        var (whole, payloads) = MessageOffset.After(new(position, index), count);
        await MoveAsync(whole, payloads, mayGoBack: true, stop).ConfigureAwait(false);
    }

    /// <summary>A call without a token must not hold up a reader that was told to stop.</summary>
    Task IDurableSubscription.AcknowledgeAsync(MessageOffset offset, CancellationToken stop) =>
        _node.StoreWaits.RepeatAsync(
            () => MoveAsync(offset.Position, offset.Messages, mayGoBack: false, stop), stop,
            _reading);

    void IDurableSubscription.ThrowIfTakenOver() => _lease?.ThrowIfLost();

    Task<bool> IDurableSubscription.ReloadAsync(CancellationToken stop) =>
        _node.StoreWaits.RepeatAsync(() => ReloadAsync(stop), stop);

    private async Task<bool> ReloadAsync(CancellationToken stop)
    {
        await _writing.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var before = Offset;
            await LoadAsync(stop).ConfigureAwait(false);
            return Offset != before;
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task MoveAsync(
        long position, int payloads, bool mayGoBack, CancellationToken stop)
    {
        await _node.CheckAsync(Topic, position, stop).ConfigureAwait(false);
        await _writing.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (_reader is not null
                && _leases.Of((_id, Name)) is { } other
                && other.Name != _reader
                && !(mayGoBack && other.BlockedAt is not null))
            {
                throw SubscriptionReaders.Taken(Name, other);
            }

            var isForward = Offset.IsBefore(new(position, payloads));
            if (mayGoBack)
            {
                await ForgetPassedAsync(stop).ConfigureAwait(false);
                if (_storage.Features.Database is SharedStore shared)
                {
                    await _storage.DoAsync(_ => shared.Writer.WriteAsync(
                        (session, _) => SeatSubscriptions.NoteReset(session, _id, Name), stop))
                        .ConfigureAwait(false);
                }
            }

            if (mayGoBack || isForward)
            {
                await WriteAsync(position, payloads, stop).ConfigureAwait(false);

                // A reader with a buffer, such as an HTTP client, shows its progress only here.
                if (isForward && _leases.ProgressOf((_id, Name)) is { } progress)
                {
                    progress.AdvanceTo(position, payloads);
                    progress.CountStep();
                }
            }
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>A name that no other reader in this process has.</summary>
    internal static string NewReader() =>
        $"reader {Interlocked.Increment(ref _readers)} in process {Environment.ProcessId}";

    internal static async Task<Subscription> OpenAsync(
        GossipNode node, StoreAccess storage, SubscriptionReaders leases, TopicId id,
        TopicName topic, string name, string? reader, Func<Task<MessageOffset>>? start,
        CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(name);
        CheckName(name);
        CheckName(reader);
        node.Options.RequireStore("A named subscription of the topic", topic.Value);
        leases.NoteUse((id, name));
        var opened = new Subscription(node, storage, leases, id, topic, name, reader);
        await node.StoreWaits.RepeatAsync(LoadOrCreateAsync, stop).ConfigureAwait(false);
        return opened;

        async Task LoadOrCreateAsync()
        {
            if (!await opened.LoadAsync(stop).ConfigureAwait(false))
            {
                var first = start is null ? default : await start().ConfigureAwait(false);
                await opened.ForgetPassedAsync(stop).ConfigureAwait(false);
                await opened.WriteAsync(first.Position, first.Messages, stop).ConfigureAwait(false);
            }
        }
    }

    /// <exception cref="GossipException">subscription-name.</exception>
    internal static void CheckName(string? name)
    {
        if (name is not null && (name.Length is 0 or > NameLengthMax || name.Any(char.IsControl)))
        {
            throw new GossipException(
                "subscription-name",
                $"The name of a subscription or of its reader must have 1 to {NameLengthMax} "
                + "printable characters.");
        }
    }

    private async Task ForgetPassedAsync(CancellationToken stop)
    {
        await _withdrawals.ForgetAsync(Name, stop).ConfigureAwait(false);
        await _storage.DoAsync(store => HandledSlots.ForgetAsync(store, _id, Name, stop))
            .ConfigureAwait(false);
    }

    /// <summary>Reads the position from the store; false when it has none.</summary>
    private async Task<bool> LoadAsync(CancellationToken stop)
    {
        var record = await _storage.AskAsync(store => store.FindReaderAsync(_id, Name, stop))
            .ConfigureAwait(false);
        Interlocked.Exchange(ref _position, record?.Position ?? 0);
        _payloads = record?.Payloads ?? 0;
        return record is not null;
    }

    private async Task WriteAsync(long position, int payloads, CancellationToken stop)
    {
        var offset = new ConsumerOffset(Name, position) { Payloads = payloads };
        await _storage.DoAsync(store => store.WriteReaderAsync(_id, offset, stop))
            .ConfigureAwait(false);
        Interlocked.Exchange(ref _position, position);
        _payloads = payloads;
    }
}
