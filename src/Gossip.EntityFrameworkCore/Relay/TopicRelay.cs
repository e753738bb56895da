using System.Threading.Channels;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Publishes the rows of one topic in batches, and deletes them.</summary>
/// <remarks>
/// Two rules keep the order across instances: a row is deleted only after the topic's order token
/// includes its message, and a batch is published only after the node has reached a token that was
/// read after the batch. Each earlier message of a key is thus in the batch or on the node. That
/// also holds for a relay that has lost its lease, which merely saves work and copies.
/// No transaction spans several statements, so a relay that freezes holds no lock for long.
/// </remarks>
internal sealed class TopicRelay(
    Outbox outbox, string topic, IGossipPublisher publisher, SemaphoreSlim batches)
{
    /// <summary>Under load, this pause lets many rows share the commits of one batch.</summary>
    private static readonly TimeSpan BatchPause = TimeSpan.FromMilliseconds(20);

    /// <summary>After a failure, this pause lets a healthier instance take the lease.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(2);

    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);
    private readonly TopicRows _rows = new(outbox, topic);
    private readonly TopicLease _lease = new(outbox, topic);
    private readonly Handover _handover = new(outbox, topic);
    private readonly DelayedRows _delayed = new(outbox, topic);
    private readonly RepeatWatch _repeats = new(outbox, topic);

    private enum Next
    {
        /// <summary>Nothing can be done until a commit or a poll wakes the relay.</summary>
        Sleep,
        Continue,
        CollectRows,
        StepAside,
    }

    public void Wake() => _wakeUps.Writer.TryWrite(true);

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            var next = Next.Sleep;
            while (true)
            {
                await WaitAsync(next, stop).ConfigureAwait(false);
                next = await TryRelayBatchAsync(stop).ConfigureAwait(false);
            }
        }
        finally
        {
            await _lease.TryReleaseAsync().ConfigureAwait(false);
        }
    }

    private async Task WaitAsync(Next next, CancellationToken stop)
    {
        switch (next)
        {
            case Next.Sleep:
                await _wakeUps.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
                break;
            case Next.CollectRows:
                await Task.Delay(BatchPause, outbox.Time, stop).ConfigureAwait(false);
                break;
            case Next.StepAside:
                await _lease.TryReleaseAsync().ConfigureAwait(false);
                await Task.Delay(FailurePause, outbox.Time, stop).ConfigureAwait(false);
                break;
        }

        _wakeUps.Reader.TryRead(out _);
    }

    private async Task<Next> TryRelayBatchAsync(CancellationToken stop)
    {
        await batches.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var next = await outbox.UseContextAsync(db => RelayBatchAsync(db, stop))
                .ConfigureAwait(false);
            outbox.Monitor.ClearTopicFailure(topic);
            return next;
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            outbox.Monitor.ReportTopicFailure(topic, e);
            return Next.StepAside;
        }
        finally
        {
            batches.Release();
        }
    }

    private async Task<Next> RelayBatchAsync(DbContext db, CancellationToken stop)
    {
        if (!_lease.IsHeld && await _lease.ReadIfFreeAsync(db, stop).ConfigureAwait(false) is null)
        {
            // Without the pause, every commit of this instance would cause a query.
            await Task.Delay(BatchPause, outbox.Time, stop).ConfigureAwait(false);
            return Next.Sleep;
        }

        var readAt = outbox.Clock.Now;
        var (rows, isFull) = await _rows.ReadBatchAsync(db, stop).ConfigureAwait(false);
        if (rows.Count == 0)
        {
            // Other instances leave their rows to the owner, so it looks again after the release.
            var wasHeld = await _lease.ReleaseAsync(db, stop).ConfigureAwait(false);
            return wasHeld || isFull ? Next.Continue : Next.Sleep;
        }

        if (await _lease.ReadIfFreeAsync(db, stop).ConfigureAwait(false) is not { } state)
        {
            return Next.Sleep;
        }

        await _handover.WaitAsync(state.OrderToken, stop).ConfigureAwait(false);
        if (!await _lease.TryAcquireAsync(db, state, stop).ConfigureAwait(false))
        {
            return Next.Continue;
        }

        rows = await _delayed.ResolveAsync(db, rows, stop).ConfigureAwait(false);
        var attempt = new BatchAttempt(publisher, outbox.Node, topic, readAt);
        await _repeats.PublishAsync(attempt, rows, stop).ConfigureAwait(false);
        await RecordAsync(db, attempt, state.OrderToken, stop).ConfigureAwait(false);
        return attempt.SeemsCutOff ? Next.StepAside : isFull ? Next.Continue : Next.CollectRows;
    }

    private async Task RecordAsync(
        DbContext db, BatchAttempt attempt, string previous, CancellationToken stop)
    {
        var token = attempt.Receipts.Count == 0
            ? previous
            : await outbox.Node.CreateOrderTokenAsync(attempt.Receipts, previous, stop)
                .ConfigureAwait(false);

        // If another relay was faster, the remaining rows are repeated with their message ids.
        if (await _lease.TryAdvanceAsync(db, previous, token, stop).ConfigureAwait(false))
        {
            var deleted = await db.DeleteMessagesAsync(attempt.Published, stop)
                .ConfigureAwait(false);
            outbox.Monitor.CountPublished(deleted);
            await _rows.PostponeAsync(db, attempt.Failed, stop).ConfigureAwait(false);
        }
    }
}
