using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Publishes the rows of one topic in batches, and deletes them.</summary>
/// <remarks>
/// Two rules keep the order across instances: a row is deleted only after the topic's order token
/// includes its message, and a batch is published only after the node has reached a token that was
/// read after the batch. Each earlier message of a key is thus in the batch or on the node. That
/// also holds for a relay that has lost its lease, which merely saves work and copies.
/// No transaction spans several statements, so a relay that freezes holds no lock for long.
/// On SQLite, where a write can wait long, the next rows are published before the last ones are
/// deleted. So they are behind <see cref="UnacknowledgedRows"/>, whose messages are on the node.
/// </remarks>
internal sealed class TopicRelay
{
    /// <summary>Under load, this pause lets many rows share the commits of one batch.</summary>
    private static readonly TimeSpan BatchPause = TimeSpan.FromMilliseconds(20);

    /// <summary>After a failure, this pause lets a healthier instance take the lease.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(2);

    /// <summary>An unreachable database must not hold up the shutdown.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// On SQLite, the relay keeps its lease this long without rows. A write of the relay can stop
    /// the callers for 150 ms, and that gap must not cause two more writes for the lease.
    /// </summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromMilliseconds(200);

    /// <summary>Meanwhile, it looks this often for the rows of other instances.</summary>
    private static readonly TimeSpan LingerPause = TimeSpan.FromMilliseconds(40);

    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);
    private readonly DbOutbox _outbox;
    private readonly string _topic;
    private readonly IGossipPublisher _publisher;
    private readonly SemaphoreSlim _batches;
    private readonly TopicRows _rows;
    private readonly TopicLease _lease;
    private readonly Handover _handover;
    private readonly DelayedRows _delayed;
    private readonly RowPublisher _rowPublisher;
    private readonly PublishedRows _published;
    private long _publishedAt;
    private Next _next = Next.Sleep;

    public TopicRelay(
        DbOutbox outbox, string topic, IGossipPublisher publisher, SemaphoreSlim batches,
        SemaphoreSlim recordings)
    {
        (_outbox, _topic, _publisher, _batches) = (outbox, topic, publisher, batches);
        _rows = new(outbox, topic);
        _lease = new(outbox, topic);
        _handover = new(outbox, topic);
        _delayed = new(outbox, topic);
        _rowPublisher = new(outbox, topic);
        _published = new(outbox, _lease, _rows, recordings);
    }

    private enum Next
    {
        /// <summary>Nothing can be done until a commit or a poll wakes the relay.</summary>
        Sleep,
        Continue,
        CollectRows,

        /// <summary>Like <see cref="Sleep"/>, but briefly and with the lease.</summary>
        Linger,

        /// <summary>Like <see cref="CollectRows"/>, but an instance with peers can take over.
        /// </summary>
        OfferLease,
        StepAside,
    }

    /// <summary>Each pass begins with the wait that the last one has chosen.</summary>
    public PackageJob Job => new("outbox-relay", $"publish to '{_topic}'", RelayNextAsync)
    {
        Topic = _topic,
        Interval = TimeSpan.Zero,
        RetryDelay = TimeSpan.Zero,
        Finish = () => TryReleaseAsync(isStopping: true),
    };

    public void Wake() => _wakeUps.Writer.TryWrite(true);

    private async Task WaitAsync(Next next, CancellationToken stop)
    {
        switch (next)
        {
            case Next.Sleep:
                await _wakeUps.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
                break;
            case Next.CollectRows:
                await Task.Delay(BatchPause, _outbox.Time, stop).ConfigureAwait(false);
                break;
            case Next.Linger:
                using (_outbox.Time.CreateTimer(
                    _ => Wake(), null, LingerPause, Timeout.InfiniteTimeSpan))
                {
                    await _wakeUps.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
                }

                break;
            case Next.OfferLease:
                await TryReleaseAsync().ConfigureAwait(false);
                await Task.Delay(BatchPause, _outbox.Time, stop).ConfigureAwait(false);
                break;
            case Next.StepAside:
                await TryReleaseAsync().ConfigureAwait(false);
                await Task.Delay(FailurePause, _outbox.Time, stop).ConfigureAwait(false);
                break;
        }

        _wakeUps.Reader.TryRead(out _);
    }

    private async Task RelayNextAsync(CancellationToken stop)
    {
        await WaitAsync(_next, stop).ConfigureAwait(false);
        if (_outbox.Copies.IsRefused)
        {
            _next = Next.Sleep;
            return;
        }

        // This choice stands if the batch fails.
        _next = Next.StepAside;
        await _batches.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            _next = await _outbox.UseWritingContextAsync(db => RelayBatchAsync(db, stop))
                .ConfigureAwait(false);
        }
        finally
        {
            _batches.Release();
        }
    }

    private async Task<Next> RelayBatchAsync(DbContext db, CancellationToken stop)
    {
        await _published.CollectAsync().ConfigureAwait(false);
        if (!_lease.IsHeld && await _lease.ReadIfFreeAsync(db, stop).ConfigureAwait(false) is null)
        {
            // Without the pause, every commit of this instance would cause a query.
            await Task.Delay(BatchPause, _outbox.Time, stop).ConfigureAwait(false);
            return Next.Sleep;
        }

        var readAt = _outbox.Clock.Now;
        var (rows, isFull) =
            await _rows.ReadBatchAsync(db, _published.Ids, stop).ConfigureAwait(false);
        if (rows.Count == 0)
        {
            return await RestAsync(db, isFull, stop).ConfigureAwait(false);
        }

        if (!_published.IsEmpty && !_published.HasRoomFor(rows))
        {
            // The batch is read again, because rows that cannot be recorded belong to it.
            await _published.RecordAllAsync(db, stop).ConfigureAwait(false);
            return Next.Continue;
        }

        // The node's timers do not wait for a handover, so the rows that stop them cannot either.
        await RowVersions.SupersedeAsync(_outbox, _topic, rows.Where(r => r.NotBefore == 0), stop)
            .ConfigureAwait(false);
        if (await _lease.ReadIfFreeAsync(db, stop).ConfigureAwait(false) is not { } state)
        {
            await _published.RecordAllAsync(db, stop).ConfigureAwait(false);
            return Next.Sleep;
        }

        if (!_lease.IsHeld)
        {
            // The database can have the token's messages, and those whose rows were not deleted.
            await NodeSeats.CatchUpAsync(_outbox.Node, _topic, stop).ConfigureAwait(false);
        }

        await _handover.WaitAsync(db, state, stop).ConfigureAwait(false);
        if (!await _lease.TryAcquireAsync(db, state, stop).ConfigureAwait(false))
        {
            await _published.RecordAllAsync(db, stop).ConfigureAwait(false);
            return Next.Continue;
        }

        rows = await _delayed.ResolveAsync(db, rows, stop).ConfigureAwait(false);
        var lacksPeers = _rows.Unacknowledged.LacksPeers;
        var attempt = new BatchAttempt(_publisher, _outbox, _topic, readAt, _rows.Unacknowledged);
        await _rowPublisher.PublishAsync(attempt, rows, stop).ConfigureAwait(false);
        _publishedAt = _outbox.Time.GetTimestamp();
        _published.Add(attempt, rows, state.OrderToken);

        // The next batch must know the rows that stay, and only a write that works ends a failure.
        if (isFull || attempt.Failed.Count > 0 || attempt.Unacknowledged.Count > 0
            || _published.HasFailed || !_outbox.DefersDeletions)
        {
            await _published.RecordAllAsync(db, stop).ConfigureAwait(false);
        }

        _published.RecordInBackground(stop);
        return attempt.SeemsCutOff ? Next.StepAside
            : lacksPeers ? Next.OfferLease
            : isFull ? Next.Continue
            : Next.CollectRows;
    }

    /// <summary>Decides what follows a read that has found no rows of this topic.</summary>
    private async Task<Next> RestAsync(DbContext db, bool isFull, CancellationToken stop)
    {
        var isRecent = _outbox.Time.GetElapsedTime(_publishedAt) < LingerTime;
        if (Providers.HasOneWriter(db) && _lease.IsHeld && isRecent && !isFull)
        {
            return Next.Linger;
        }

        await _published.RecordAllAsync(db, stop).ConfigureAwait(false);

        // Other instances leave their rows to the owner, so it looks again after the release.
        var wasHeld = await _lease.ReleaseAsync(db, stop).ConfigureAwait(false);
        return wasHeld || isFull ? Next.Continue : Next.Sleep;
    }

    /// <summary>Ignores failures, because rows can be repeated and the lease expires.</summary>
    private async Task TryReleaseAsync(bool isStopping = false)
    {
        using var deadline = new CancellationTokenSource(ReleaseTimeout, _outbox.Time);

        // This needs no context, which a host that is being disposed of can no longer create.
        await _published.EndRecordingAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task release = _outbox.UseWritingContextAsync(async db =>
        {
            await _published.RecordAllAsync(db, deadline.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _lease.ReleaseAsync(db, deadline.Token).ConfigureAwait(false);
            return isStopping
                && await _lease.MarkStoppedAsync(db, deadline.Token).ConfigureAwait(false);
        });
        await release.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
