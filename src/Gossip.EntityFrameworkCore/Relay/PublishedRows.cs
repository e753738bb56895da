using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The rows of one topic that the relay has attempted, until the database has the outcome: the new
/// order token, the deletions, the marks and the failures. Only the topic's relay calls it.
/// </summary>
/// <remarks>
/// Rows whose outcome cannot be recorded are forgotten, together with all later ones. The relay
/// then reads them again, and repeats them with their message ids.
/// </remarks>
/// <param name="outbox">The outbox.</param>
/// <param name="lease">Holds the order token.</param>
/// <param name="table">Records failures.</param>
/// <param name="turns">Limits the recordings that all topics run in the background.</param>
internal sealed class PublishedRows(
    DbOutbox outbox, TopicLease lease, TopicRows table, SemaphoreSlim turns)
{
    /// <summary>
    /// Each write of the relay can put a caller to sleep for 150 ms, so under load it writes only
    /// this often; see <see cref="SqliteWriteLock"/>.
    /// </summary>
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(1);

    /// <summary>A recording also renews the lease.</summary>
    private readonly TimeSpan _interval =
        TimeSpan.FromTicks(Math.Min(IntervalMax.Ticks, outbox.Options.LeaseDuration.Ticks / 4));

    private readonly List<Part> _parts = [];

    /// <summary>The token in the database, unless another relay has replaced it.</summary>
    private string _token = "";

    private (Task<string?> Token, int Parts)? _recording;
    private long? _startedAt;

    public bool IsEmpty => _parts.Count == 0;

    public List<long> Ids => [.. _parts.SelectMany(part => part.Attempt.Acknowledged)];

    /// <summary>Whether the last recording has thrown.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>
    /// Whether these rows and the new ones fit into one batch. Another instance then repeats them
    /// in one call, so that an old value of a key never replaces a newer one.
    /// </summary>
    public bool HasRoomFor(List<OutboxMessage> rows) => TopicRows.FitsBatch(
        rows.Count + _parts.Sum(part => part.Attempt.Acknowledged.Count),
        rows.Sum(TopicRows.SizeOf) + _parts.Sum(part => part.Bytes));

    /// <param name="attempt">An attempt that has ended.</param>
    /// <param name="rows">Its rows.</param>
    /// <param name="reached">The token that the node had reached before the attempt.</param>
    public void Add(BatchAttempt attempt, List<OutboxMessage> rows, string reached)
    {
        // While earlier parts are being recorded, the token that was read may be out of date.
        if (IsEmpty)
        {
            _token = reached;
        }

        _parts.Add(new(attempt, rows.Sum(TopicRows.SizeOf)));
    }

    /// <summary>Starts a recording if one is due, and does not wait for it.</summary>
    public void RecordInBackground(CancellationToken stop)
    {
        var isEarly = _startedAt is { } last && outbox.Time.GetElapsedTime(last) < _interval;
        if (_recording is not null || IsEmpty || isEarly)
        {
            return;
        }

        // The driver of SQLite blocks its thread while it waits.
        var (parts, previous) = (_parts.ToList(), _token);
        var token = Task.Run(() => WriteInTurnAsync(parts, previous, stop), CancellationToken.None);
        _startedAt = outbox.Time.GetTimestamp();
        _recording = (token, parts.Count);
    }

    /// <summary>Takes the result of a recording that has ended, and throws if it has failed.
    /// </summary>
    public Task CollectAsync() =>
        _recording is { Token.IsCompleted: true } ? EndRecordingAsync() : Task.CompletedTask;

    /// <summary>Waits until no row is left.</summary>
    public async Task RecordAllAsync(DbContext db, CancellationToken stop)
    {
        await EndRecordingAsync().ConfigureAwait(false);
        if (!IsEmpty)
        {
            _recording = (WriteAsync(db, [.. _parts], _token, stop), _parts.Count);
            await EndRecordingAsync().ConfigureAwait(false);
        }

        _startedAt = null;
    }

    /// <summary>Waits for the recording that has begun, and throws if it fails.</summary>
    public async Task EndRecordingAsync()
    {
        if (_recording is not var (written, count))
        {
            return;
        }

        _recording = null;
        string? token = null;
        try
        {
            token = await written.ConfigureAwait(false);
        }
        finally
        {
            HasFailed = !written.IsCompletedSuccessfully;
            foreach (var part in _parts.Take(token is null ? 0 : count))
            {
                table.Unacknowledged.Update(part.Attempt);
            }

            _parts.RemoveRange(0, token is null ? _parts.Count : count);
            _token = token ?? "";
        }
    }

    private async Task<string?> WriteInTurnAsync(
        List<Part> parts, string previous, CancellationToken stop)
    {
        await turns.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            // If the shutdown ended this write, the later parts could not be recorded either.
            return await outbox
                .UseWritingContextAsync(db => WriteAsync(db, parts, previous, default))
                .ConfigureAwait(false);
        }
        finally
        {
            turns.Release();
        }
    }

    /// <summary>Returns the new token, or null if another relay was faster.</summary>
    private async Task<string?> WriteAsync(
        DbContext db, List<Part> parts, string previous, CancellationToken stop)
    {
        var attempts = parts.ConvertAll(part => part.Attempt);
        List<PublishReceipt> receipts = [.. attempts.SelectMany(attempt => attempt.Receipts)];
        var token = receipts.Count == 0
            ? previous
            : await outbox.Node.CreateOrderTokenAsync(receipts, previous, stop)
                .ConfigureAwait(false);
        if (!await lease.TryAdvanceAsync(db, previous, token, stop).ConfigureAwait(false))
        {
            return null;
        }

        List<long> published = [.. attempts.SelectMany(attempt => attempt.Acknowledged)];
        var deleted = await db.DeleteMessagesAsync(published, stop).ConfigureAwait(false);
        outbox.Monitor.CountPublished(deleted);
        await TopicRows
            .MarkPublishedAsync(db, attempts.SelectMany(attempt => attempt.Unacknowledged), stop)
            .ConfigureAwait(false);
        await table.PostponeAsync(db, [.. attempts.SelectMany(attempt => attempt.Failed)], stop)
            .ConfigureAwait(false);
        return token;
    }

    private sealed record Part(BatchAttempt Attempt, int Bytes);
}
