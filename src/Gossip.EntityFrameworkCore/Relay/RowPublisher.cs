using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Publishes the rows of a batch. It warns once if the node takes a delayed row for the retry of a
/// published message, because the application has probably meant to set a timer again.
/// </summary>
internal sealed class RowPublisher(DbOutbox outbox, string topic)
{
    private bool _hasWarned;

    public async Task PublishAsync(
        BatchAttempt attempt, List<OutboxMessage> rows, CancellationToken stop)
    {
        var timers = rows.Where(IsTimerWithOwnId).Select(row => row.Id).ToHashSet();
        var end = _hasWarned || timers.Count == 0
            ? 0
            : await FindEndAsync(stop).ConfigureAwait(false);
        await attempt.PublishAsync(rows, stop).ConfigureAwait(false);
        if (attempt.Acknowledged.Zip(attempt.Receipts)
            .Any(row => timers.Contains(row.First) && row.Second.Position.Position < end))
        {
            _hasWarned = true;
            outbox.Logger.DelayedRowRepeated(outbox.Name, topic);
        }
    }

    private static bool IsTimerWithOwnId(OutboxMessage row) =>
        row is { NotBefore: > 0, Failures: 0, LastError: null }
        && !RowContent.IsRandomId(row.MessageId)
        && !RowContent.InstructionsIn(row.Headers).Replaces;

    private async Task<long> FindEndAsync(CancellationToken stop)
    {
        await BatchAttempt.ThrowIfMissingAsync(outbox.Node, topic, stop).ConfigureAwait(false);
        var end = await outbox.Node.ResolveStartAsync(topic, StartAt.Now, stop)
            .ConfigureAwait(false);
        return end.Position.Position;
    }
}
