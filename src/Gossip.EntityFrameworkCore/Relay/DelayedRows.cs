using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Applies the rows of one topic that replace or cancel delayed ones.</summary>
/// <remarks>
/// Transactions only insert such rows, so they never wait for each other. Of the rows with one
/// name, the highest id wins, which a relay that has lost its lease would also decide.
/// </remarks>
internal sealed class DelayedRows(DbOutbox outbox, string topic)
{
    /// <summary>Returns the rows of a batch that are to be published now.</summary>
    public async Task<List<OutboxMessage>> ResolveAsync(
        DbContext db, List<OutboxMessage> batch, CancellationToken stop)
    {
        var replacing = batch.FindAll(row => RowContent.InstructionsIn(row.Headers).Replaces);
        if (replacing.Count == 0)
        {
            return batch;
        }

        var rivals = await ReadRivalsAsync(db, replacing, stop).ConfigureAwait(false);
        var obsolete = rivals.GroupBy(rival => rival.Name).SelectMany(FindObsolete).ToHashSet();
        await db.DeleteMessagesAsync([.. obsolete], stop).ConfigureAwait(false);

        // Even a row that is due takes its place among the others by its time.
        var now = outbox.Clock.DueBy;
        var early = replacing.Where(row => row.NotBefore == 0 || row.DueAt > now)
            .Select(row => row.Id).Except(obsolete).ToList();
        if (early.Count > 0)
        {
            await db.MessagesWithIds(early).ExecuteUpdateAsync(
                set => set
                    .SetProperty(row => row.NotBefore, row => row.DueAt)
                    .SetProperty(row => row.Failures, 0),
                stop).ConfigureAwait(false);
        }

        // Another relay may have deleted a row since the batch was read.
        var gone = replacing.Select(row => row.Id).Except(rivals.Select(rival => rival.Id));
        HashSet<long> withheld = [.. obsolete, .. early, .. gone];
        return batch.FindAll(row => !withheld.Contains(row.Id));
    }

    private static IEnumerable<long> FindObsolete(IEnumerable<Rival> rivals)
    {
        var newest = rivals.Where(rival => rival.Instructions.Replaces).MaxBy(rival => rival.Id);
        return from rival in rivals
               where rival == newest
                   ? rival.Instructions.Cancels
                   : rival.Id < newest?.Id && (rival.Instructions.Replaces || rival.IsWaiting)
               select rival.Id;
    }

    private async Task<List<Rival>> ReadRivalsAsync(
        DbContext db, List<OutboxMessage> replacing, CancellationToken stop)
    {
        var names = replacing.Select(row => row.MessageId).Distinct().ToList();
        var all = db.Rows<OutboxMessage>().Where(row => row.Topic == topic);
        var named = Providers.HasListParameters(db)
            ? all.Where(row => EF.Parameter(names).Contains(row.MessageId))
            : all.Where(row => names.Contains(row.MessageId));
        var rows = await named
            .Select(r =>
                new { r.Id, r.Topic, r.MessageId, r.NotBefore, r.Failures, r.LastError, r.Headers })
            .ToListAsync(stop).ConfigureAwait(false);
        return
        [
            .. from row in rows
               where row.Topic == topic
               let isWaiting = row is { NotBefore: > 0, Failures: 0, LastError: null }
               select new Rival(
                   row.Id, row.MessageId, isWaiting, RowContent.InstructionsIn(row.Headers)),
        ];
    }

    private sealed record Rival(long Id, string Name, bool IsWaiting, RowInstructions Instructions);
}
