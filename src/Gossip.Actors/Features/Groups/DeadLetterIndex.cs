using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Knows which entries of a dead-letter topic are dead letters, and of which messages. The others
/// are erased, or are the records of erasures. It takes about 100 bytes for each open dead letter,
/// and drops the others when the next letter arrives. Thread-safe.
/// </summary>
/// <param name="topic">The dead-letter topic.</param>
/// <param name="closedAtStart">The letters that need not be read.</param>
/// <param name="reader">Reads the topic.</param>
/// <param name="watermarks">Tells when the topic changes.</param>
#pragma warning disable CA1001 // A semaphore without a wait handle holds no resources.
internal sealed class DeadLetterIndex(
    TopicId topic, MessageFrontier closedAtStart, GroupTopicReader reader,
    DeliveryWatermarks watermarks)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim _reading = new(1);
    private volatile Snapshot _snapshot = new(0, Removals: -1, closedAtStart);
    private volatile Tally? _tally;

    /// <summary>The letters that the index need not keep while it follows the topic.</summary>
    public MessageFrontier Closed { get; set; } = closedAtStart;

    /// <summary>
    /// Counts the messages with an open dead letter. An entry that is not read yet counts as one.
    /// </summary>
    public long Count(MessageFrontier closed)
    {
        var (snapshot, tally) = (_snapshot, _tally);
        var gone = ClosedOrDeleted(closed).Union(ForgottenIn(snapshot));

        // Every status and every collection of metrics counts, and mostly nothing has changed.
        if (tally is null || tally.Letters != snapshot.Letters || !tally.Gone.Equals(gone))
        {
            var messages = OpenIn(snapshot, gone).DistinctBy(letter => letter.Message).Count();
            _tally = tally = new(snapshot.Letters, gone, messages);
        }

        var unread = reader.Readable(topic).Except(closed).Except(snapshot.Read);
        return unread.CountEntries() + tally.Messages;
    }

    /// <summary>Returns each message with its open dead letters, the oldest first.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<List<FailedMessage>> ListAsync(MessageFrontier closed, CancellationToken stop)
    {
        var snapshot = await RefreshAsync(closed, stop).ConfigureAwait(false);
        return
        [
            .. OpenIn(snapshot, ClosedOrDeleted(closed)).GroupBy(letter => letter.Message)
                .Select(letters => new FailedMessage(
                    letters.Key, letters.Last().Position, [.. letters.Select(l => l.Range)]))
                .OrderBy(message => message.Position),
        ];
    }

    /// <summary>Reads the entries that have arrived since the last read.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public Task ReadNewAsync(CancellationToken stop) =>
        watermarks.Of(topic) > 0 ? RefreshAsync(Closed, stop) : Task.CompletedTask;

    private static IEnumerable<Letter> OpenIn(Snapshot snapshot, MessageFrontier gone) =>
        snapshot.Letters.Where(letter => !letter.IsIn(gone));

    private MessageFrontier ClosedOrDeleted(MessageFrontier closed) =>
        reader.Delivered(topic).Except(reader.Readable(topic)).Union(closed);

    /// <summary>Returns what was read of logs that a memory topic no longer remembers.</summary>
    private MessageFrontier ForgottenIn(Snapshot snapshot) =>
        snapshot.Read.WithoutLogsOf(reader.Delivered(topic));

    /// <param name="closed">The letters to leave out.</param>
    /// <param name="stop">Cancels the read. The pages that were read are kept.</param>
    private async Task<Snapshot> RefreshAsync(MessageFrontier closed, CancellationToken stop)
    {
        await _reading.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var snapshot = await KeepValidAsync(ClosedOrDeleted(closed), stop)
                .ConfigureAwait(false);

            // Withdrawn entries are in no page, but must not count as unread.
            var readable = reader.Readable(topic);
            while (await reader.ReadAsync(topic, snapshot.Through, stop).ConfigureAwait(false)
                is { Entries.IsEmpty: false } page)
            {
                _snapshot = snapshot = snapshot.With(page);
            }

            return _snapshot = snapshot.WithRead(readable);
        }
        finally
        {
            _reading.Release();
        }
    }

    /// <summary>Starts again if an entry was removed, or a skipped letter is open again.</summary>
    private async Task<Snapshot> KeepValidAsync(MessageFrontier closed, CancellationToken stop)
    {
        var (snapshot, removals) = (_snapshot, watermarks.RemovalsOf(topic));
        if (snapshot.Removals == removals && snapshot.Skipped.Except(closed).IsEmpty
            && ForgottenIn(snapshot).IsEmpty)
        {
            return snapshot.Skipped.Equals(closed) ? snapshot : snapshot.Without(closed);
        }

        var start = await reader.LocateAsync(topic, MessageRange.AllBuckets, closed, stop)
            .ConfigureAwait(false);
        return new(start, removals, closed);
    }

    private readonly record struct Letter(
        MessageReference Message, long Position, LogKey Log, long Seq)
    {
        public MessageRange Range => MessageRange.Of(Log, new SeqRange(Seq, Seq));

        public bool IsIn(MessageFrontier letters) => letters.Contains(Log, new(Seq, 0));
    }

    /// <summary>The number of messages among some letters, without those that are gone.</summary>
    private sealed record Tally(ImmutableList<Letter> Letters, MessageFrontier Gone, int Messages);

    /// <param name="Through">The position up to which the topic was read.</param>
    /// <param name="Removals">The topic's count of removals before it was read.</param>
    /// <param name="Skipped">The entries that were left out as closed or deleted.</param>
    private sealed record Snapshot(long Through, long Removals, MessageFrontier Skipped)
    {
        /// <summary>The entries of which it is known whether they are dead letters.</summary>
        public MessageFrontier Read { get; private init; } = MessageFrontier.Empty;

        public ImmutableList<Letter> Letters { get; private init; } = [];

        public Snapshot WithRead(MessageFrontier entries) =>
            this with { Read = Read.Union(entries.Except(Skipped)) };

        public Snapshot With(GroupPage page)
        {
            var letters =
                from entry in page.Entries
                let message = entry.Payloads is [var first, ..]
                    ? DeadLetterFormat.ReferenceIn(first)
                    : null
                where message is not null
                select new Letter(message.Value, entry.Position, entry.Log, entry.Entry.Header.Seq);
            var entries = page.Entries.Select(e => MessageRange.Of(e.Log, e.SlotOf(0), 1));
            return WithRead(MessageFrontier.Of(entries)) with
            {
                Through = page.Through,
                Letters = Letters.AddRange(letters.Where(letter => !letter.IsIn(Skipped))),
            };
        }

        public Snapshot Without(MessageFrontier closed) => this with
        {
            Skipped = closed,
            Read = Read.Except(closed),
            Letters = Letters.RemoveAll(letter => letter.IsIn(closed)),
        };
    }
}

/// <summary>A message that needs attention. It has several dead letters if it ran twice.</summary>
/// <param name="Id">The message.</param>
/// <param name="Position">The position of its newest dead letter.</param>
/// <param name="Letters">Its open dead letters.</param>
internal sealed record FailedMessage(
    MessageReference Id, long Position, ImmutableArray<MessageRange> Letters);
