using System.Collections.Immutable;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>
/// Keeps the list of a topic's withdrawn messages, and works it off: messages of a fork are
/// published again by their author, and all others wait for an operator. A message leaves the list
/// when a copy of it is delivered, or when it is discarded. Only <see cref="Summary"/> and
/// <see cref="AwaitsCopies"/> are thread-safe.
/// </summary>
internal sealed class TopicWithdrawals(
    IEntryStore store, TopicRef topic, IWithdrawalHost host, TimeSpan idWindow)
{
    /// <summary>
    /// Copies usually arrive in order, so a review stops at the first page without any. This is the
    /// time between reviews of all pages, and the longest wait before entries are returned again.
    /// </summary>
    private static readonly TimeSpan LongInterval = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstReturnWait = TimeSpan.FromSeconds(1);

    private readonly WithdrawnEntries _entries = new(store, topic, host, idWindow);
    private readonly WithdrawalMarks _marks = new(store, topic.Id);
    private readonly SortedDictionary<LogId, WithdrawnLog> _logs = [];
    private StatusView.Delivery? _reviewed;
    private TimeSpan _completedAt;

    /// <summary>The forks that count, and when the last of them was found.</summary>
    private volatile Forks _forks = new([], null);
    private HashSet<Dot> _forksAtStart = [];

    public ImmutableArray<Withdrawal> Summary { get; private set; } = [];

    /// <summary>Whether a topic can have withdrawn entries.</summary>
    public static bool MayBeNeeded(StatusView.Delivery delivery) =>
        !delivery.Revoked.IsEmpty || delivery.Closures.Any(closure => !closure.Proof.IsEnd);

    /// <summary>
    /// Whether a fork has withdrawn messages whose copies may still arrive. That is also true for a
    /// while after a fork was found, because only other nodes may hold one of its branches.
    /// </summary>
    public bool AwaitsCopies(StatusView.Delivery delivery, TimeSpan patience)
    {
        var forks = _forks;
        return !ForksIn(delivery).All(forks.Slots.Contains)
            || host.Now.Elapsed - forks.FoundAt < patience
            || Summary.Any(withdrawal => withdrawal.Cause == WithdrawalCause.Fork);
    }

    /// <summary>Notes the forks that an earlier run has found. Call it before any review.</summary>
    public void NoteStart(StatusView.Delivery delivery) => _forksAtStart = [.. ForksIn(delivery)];

    /// <summary>Updates the list from the store.</summary>
    /// <param name="delivery">The topic's present state.</param>
    /// <param name="isComplete">Whether all listed messages must be checked for copies.</param>
    /// <param name="stop">Cancels the review.</param>
    public async Task ReviewAsync(
        StatusView.Delivery delivery, bool isComplete, CancellationToken stop)
    {
        isComplete |= host.Now.Elapsed - _completedAt >= LongInterval;
        if (isComplete || delivery.Position != _reviewed?.Position)
        {
            foreach (var log in _logs.Values.Where(log => !log.IsEmpty))
            {
                // Another instance may have discarded some.
                var settled = await _marks.ReadAsync(log.Log, stop).ConfigureAwait(false);
                log.Seqs.Where(settled.Contains).ToList()
                    .ForEach(seq => log.Set(seq, messages: 0, isSafeToRepublish: false));
                await UpdateAsync(log, log.Slots, isComplete, stop).ConfigureAwait(false);
            }
        }

        if (isComplete || delivery.Closures != _reviewed?.Closures
            || delivery.Revoked != _reviewed.Revoked)
        {
            await FollowEndsAsync(delivery, stop).ConfigureAwait(false);
        }

        _completedAt = isComplete ? host.Now.Elapsed : _completedAt;
        _reviewed = delivery;
        Summarize();
        if (!ForksIn(delivery).All(_forks.Slots.Contains))
        {
            var areOld = ForksIn(delivery).All(_forksAtStart.Contains);
            _forks = new([.. ForksIn(delivery)], areOld ? null : host.Now.Elapsed);
        }
    }

    /// <summary>Publishes own messages of forks again, and returns others to their authors.
    /// </summary>
    public async Task RecoverAsync(bool mayWrite, CancellationToken stop)
    {
        foreach (var log in _logs.Values.Where(log => !log.IsEmpty))
        {
            if (!host.ActsFor(topic.Id, log.Log.Author))
            {
                await ReturnFirstPageAsync(log, stop).ConfigureAwait(false);
            }
            else if (mayWrite)
            {
                await RepublishAsync(log, log.AutomaticSlots, IsSafe, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Publishes the messages of own entries that a peer has returned.</summary>
    public async Task RepublishReturnedAsync(ImmutableArray<Entry> returned, CancellationToken stop)
    {
        var kept = new List<Entry>();
        foreach (var entry in returned.DistinctBy(entry => entry.Id))
        {
            if (await _entries.FindRestAsync(entry, stop).ConfigureAwait(false) is { } rest)
            {
                kept.Add(rest);
            }
        }

        var found = await _entries.FindUncopiedAsync(kept, isOfFork: _ => true, stop)
            .ConfigureAwait(false);
        await _entries.PublishAsync(found.SelectMany(entry => entry.Messages).Where(IsSafe), stop)
            .ConfigureAwait(false);
    }

    /// <summary>Publishes the listed messages of one author or all, and returns their number.
    /// </summary>
    public async Task<long> RepublishAsync(Did? author, CancellationToken stop)
    {
        var published = 0L;
        foreach (var log in await OrderByTimeAsync(author, stop).ConfigureAwait(false))
        {
            published +=
                await RepublishAsync(log, log.Slots, _ => true, stop).ConfigureAwait(false);
        }

        return published;
    }

    /// <summary>Removes messages from the list, and returns their number.</summary>
    public async Task<long> DiscardAsync(Did? author, CancellationToken stop)
    {
        var discarded = 0L;
        foreach (var log in LogsOf(author))
        {
            await _marks.AddAsync(log.Log, log.Slots, stop).ConfigureAwait(false);
            discarded += log.Counts.Sum(count => count.Value);
            _logs[log.Log] = new(log.Log, log.Ends.End, log.Ends.RevokedFrom);
            Summarize();
        }

        return discarded;
    }

    /// <summary>Reads some listed messages, and returns where to continue; null at the end.
    /// </summary>
    /// <param name="author">One author; null for all.</param>
    /// <param name="after">Where to continue; empty at first. It stays valid as the list changes.
    /// </param>
    /// <param name="stop">Cancels the read.</param>
    /// <exception cref="GossipException">cursor-invalid.</exception>
    public async Task<(List<WithdrawnMessage> Messages, string? Next)> ReadPageAsync(
        Did? author, string after, CancellationToken stop)
    {
        if (after.Length > 0 && !IsPlace(after))
        {
            throw new GossipException(
                GossipErrorCodes.CursorInvalid,
                "The start of the page of withdrawn messages is invalid. Pass the value of 'next' "
                + "from the previous page, or nothing for the first page.");
        }

        var logs = LogsOf(author).OrderBy(log => LogKey.Of(log.Log));
        foreach (var log in logs)
        {
            var key = LogKey.Of(log.Log);
            var slots = WithdrawnLog.SlotsOf(
                log.Seqs.Where(seq => string.CompareOrdinal(PlaceOf(key, seq), after) > 0));
            if (await _entries.ReadPagesAsync(log, slots, stop).FirstOrDefaultAsync(stop)
                .ConfigureAwait(false) is { } page)
            {
                return (
                    [.. page.SelectMany(found => Describe(found, log))],
                    PlaceOf(key, page[^1].Entry.Header.Seq));
            }
        }

        return ([], null);

        static string PlaceOf(LogKey log, long seq) => $"{log}{seq:x14}";

        static bool IsPlace(string text) =>
            text.Length == PlaceOf(default, 0).Length && text.All(char.IsAsciiHexDigitLower);
    }

    private static IEnumerable<WithdrawnMessage> Describe(
        WithdrawnEntries.Found found, WithdrawnLog log) =>
        found.Messages.Select(message => new WithdrawnMessage(
            message.Id.ToString(), log.Log.Author.ToString(),
            DateTimeOffset.FromUnixTimeMilliseconds(found.Entry.Header.Time),
            log.CauseOf(found.Entry.Header.Seq), message.Original.Data, message.Original.Headers));

    private bool IsSafe(WithdrawnEntries.Uncopied message) =>
        WithdrawalRules.IsSafeToRepublish(message.Original, host.FindOldestWrite(topic.Id));

    private List<WithdrawnLog> LogsOf(Did? author) =>
    [
        .. _logs.Values.Where(log => !log.IsEmpty && (author is null || author == log.Log.Author)),
    ];

    /// <summary>A node that restarted while it was offline has written several logs.</summary>
    private async Task<List<WithdrawnLog>> OrderByTimeAsync(Did? author, CancellationToken stop)
    {
        var times = new List<(WithdrawnLog Log, long Time)>();
        foreach (var log in LogsOf(author))
        {
            var first = await store.ReadHeadersAsync(topic.Id, log.Log, log.Slots[0], 1, stop)
                .ConfigureAwait(false);
            times.Add((log, first.FirstOrDefault()?.Header.Time ?? 0));
        }

        return [.. times.OrderBy(log => log.Time).Select(log => log.Log)];
    }

    /// <summary>Reads the logs whose end is new or has moved, and forgets reopened ones.</summary>
    private async Task FollowEndsAsync(StatusView.Delivery delivery, CancellationToken stop)
    {
        var revoked = delivery.Revoked.ToDictionary(cut => cut.Log, cut => cut.Seq);
        var closed = delivery.Closures.Where(IsCountedFork).Select(fork => fork.Log)
            .Concat(revoked.Keys).ToHashSet();
        _logs.Keys.Except(closed).ToList().ForEach(log => _logs.Remove(log));
        foreach (var id in closed.Order())
        {
            var log = new WithdrawnLog(
                id, delivery.EndOf(id), revoked.GetValueOrDefault(id, long.MaxValue));
            if (_logs.GetValueOrDefault(id)?.Ends != log.Ends)
            {
                var slots = IntervalSet.Of(new SeqRange(log.Ends.End, Dot.SeqMax))
                    .Except(await _marks.ReadAsync(id, stop).ConfigureAwait(false));
                await UpdateAsync(log, slots, isComplete: true, stop).ConfigureAwait(false);
                _logs[id] = log;
            }
        }
    }

    private IEnumerable<Dot> ForksIn(StatusView.Delivery delivery) => delivery.Closures
        .Where(IsCountedFork).Select(fork => new Dot(fork.Log, delivery.EndOf(fork.Log)));

    /// <summary>An attestation would change its meaning if another node published it.</summary>
    private bool IsCountedFork(LogClosure closure) => !closure.Proof.IsEnd
        && (topic.Name == SystemTopic.Trust
            ? closure.Log.Author == host.Self
            : host.Counts(topic.Name, closure.Log.Author, closure.Proof.First.Header.Time));

    private async Task UpdateAsync(
        WithdrawnLog log, IntervalSet slots, bool isComplete, CancellationToken stop)
    {
        await foreach (var page in
            _entries.ReadPagesAsync(log, slots, stop).ConfigureAwait(false))
        {
            await RecordAsync(log, page, stop).ConfigureAwait(false);
            if (!isComplete && page.TrueForAll(found => found.Messages.Count > 0))
            {
                return;
            }
        }
    }

    /// <summary>Finished entries get a mark, because retention can delete their copies.</summary>
    private async Task RecordAsync(
        WithdrawnLog log, List<WithdrawnEntries.Found> page, CancellationToken stop)
    {
        var finished = page.Where(found => found.Messages.Count == 0)
            .Select(found => found.Entry.Header.Seq);
        await _marks.AddAsync(log.Log, WithdrawnLog.SlotsOf(finished), stop).ConfigureAwait(false);
        foreach (var (entry, messages) in page)
        {
            log.Set(entry.Header.Seq, messages.Count, messages.Exists(IsSafe));
        }
    }

    private async Task<long> RepublishAsync(
        WithdrawnLog log, IntervalSet slots, Predicate<WithdrawnEntries.Uncopied> selects,
        CancellationToken stop)
    {
        var published = 0L;
        await foreach (var page in
            _entries.ReadPagesAsync(log, slots, stop).ConfigureAwait(false))
        {
            var selected = page.SelectMany(found => found.Messages.FindAll(selects)).ToHashSet();
            var inOrder = page.SelectMany(found => found.Messages).Where(selected.Contains);
            await _entries.PublishAsync(inOrder, stop).ConfigureAwait(false);
            published += page.Sum(found => found.Messages.RemoveAll(selected.Contains));
            await RecordAsync(log, page, stop).ConfigureAwait(false);
            Summarize();
        }

        return published;
    }

    /// <summary>The next page follows when the copies of this one have arrived.</summary>
    private async Task ReturnFirstPageAsync(WithdrawnLog log, CancellationToken stop)
    {
        var slots = log.AutomaticSlots;
        var (slot, attempts, at) = log.LastReturn;
        var isRepeated = !slots.IsEmpty && slots[0].First == slot;
        if (slots.IsEmpty || !host.IsConnected(topic.Id, log.Log.Author)
            || (isRepeated
                && host.Now.Elapsed - at < Backoff.Delay(FirstReturnWait, attempts, LongInterval)))
        {
            return;
        }

        var page = await _entries.ReadPagesAsync(log, slots, stop).FirstOrDefaultAsync(stop)
            .ConfigureAwait(false);
        log.LastReturn = (slots[0].First, isRepeated ? attempts + 1 : 0, host.Now.Elapsed);
        if (page is not null)
        {
            await RecordAsync(log, page, stop).ConfigureAwait(false);
            host.ReturnToAuthor(topic.Id, [.. page.Select(found => found.Entry)]);
        }
    }

    private void Summarize() => Summary =
    [
        .. from log in _logs.Values
           from count in log.Counts
           group count.Value by (log.Log.Author, Cause: count.Key) into counts
           select new Withdrawal(
               topic.Name.Value, counts.Key.Author.ToString(), counts.Key.Cause, counts.Sum()),
    ];

    private sealed record Forks(HashSet<Dot> Slots, TimeSpan? FoundAt);
}
