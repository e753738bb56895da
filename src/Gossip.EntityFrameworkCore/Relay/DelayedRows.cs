using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Applies the rows and the node's writes that replace or cancel timers of one topic.
/// </summary>
/// <remarks>
/// Transactions only insert such rows, so they never wait for each other. Of the rows with one
/// name, the highest id wins, which a relay that has lost its lease would also decide.
/// </remarks>
internal sealed class DelayedRows(DbOutbox outbox, string topic)
{
    /// <summary>Bounds the size of a statement.</summary>
    private const int NamesMax = 1000;

    private TimerSweep _sweep = new();

    private string Identity => outbox.Databases.Identity;

    /// <summary>Returns the rows of a batch that are to be published now.</summary>
    public async Task<List<OutboxMessage>> ResolveAsync(
        DbContext db, List<OutboxMessage> batch, CancellationToken stop)
    {
        var rest = await ResolveRivalsAsync(db, batch, stop).ConfigureAwait(false);

        // That includes the rows that have only now begun to wait, because no sweep has seen them.
        var timers =
            from row in batch
            let timer = new Rival(row.Id, row.MessageId, IsWaiting: true, row.Headers)
            where !PublishedMark.IsOn(row)
            where timer.Instructions.Replaces
                || (row.NotBefore > 0 && (row.Failures == 0 || RowVersions.IsStamped(row.Headers)))
            select timer;
        var gone = await DeleteOverriddenAsync(db, [.. timers], stop).ConfigureAwait(false);
        return gone.Count == 0 ? rest : rest.FindAll(row => !gone.Contains(row.Id));
    }

    /// <summary>
    /// Deletes the rows that have been canceled or replaced elsewhere since the last call. That
    /// cannot wait until they are due, because the node forgets deletions.
    /// </summary>
    public async Task SweepAsync(DbContext db, CancellationToken stop)
    {
        // After a failure, the next call begins again with all names.
        (var sweep, _sweep) = (_sweep, new());
        var written = await OutboxTimers.ListWrittenAsync(outbox.Node, topic, Identity, sweep, stop)
            .ConfigureAwait(false);
        foreach (var names in written.Chunk(NamesMax))
        {
            var rivals = await ReadRivalsAsync(db, [.. names], stop).ConfigureAwait(false);
            await DeleteOverriddenAsync(db, rivals.FindAll(rival => rival.IsWaiting), stop)
                .ConfigureAwait(false);
        }

        _sweep = sweep;
    }

    /// <summary>Returns the newest row of each name, or only that of one.</summary>
    public async Task<IEnumerable<OutboxTimer>> ListAsync(
        DbContext db, string? name, CancellationToken stop)
    {
        if (OutboxTimers.NameOf(outbox.Node, topic) is not { } resolved)
        {
            return [];
        }

        var all = db.Rows<OutboxMessage>().Where(row => row.Topic == topic);
        var rows = await (name is null ? all : all.Where(row => row.MessageId == name))
            .Where(row => row.Failures > 0 || row.LastError == null)

            // A backlog of ordinary rows must stay in the database. Instructions begin with "[".
#pragma warning disable CA1866 // Not all providers translate the overload for a character.
            .Where(row => row.NotBefore == row.DueAt || row.Headers.StartsWith("["))
#pragma warning restore CA1866
            .Select(r => new { r.Id, r.MessageId, r.NotBefore, r.DueAt, r.Headers, r.Data.Length })
            .ToListAsync(stop).ConfigureAwait(false);
        return from row in rows
               let content = RowVersions.TryParse(row.Headers)
               where content is not null && (name ?? row.MessageId) == row.MessageId
               where content.Instructions.Replaces || row.NotBefore == row.DueAt
               orderby row.Id descending
               group new OutboxTimer(
                   Identity, resolved, row.MessageId, RowVersions.Of(content),
                   content.Instructions.Cancels
                       ? null
                       : DateTimeOffset.FromUnixTimeMilliseconds(row.DueAt),
                   content.Headers, row.Length)
                   by row.MessageId into named
               select named.First();
    }

    private async Task<HashSet<long>> DeleteOverriddenAsync(
        DbContext db, List<Rival> rows, CancellationToken stop)
    {
        if (rows.Count == 0)
        {
            return [];
        }

        var isOverridden = await OutboxTimers.ReadOverridesAsync(outbox.Node, topic, Identity, stop)
            .ConfigureAwait(false);
        var ids = rows.Where(row => isOverridden(row.Name, row.Version)).Select(row => row.Id)
            .ToHashSet();
        await db.DeleteMessagesAsync([.. ids], stop).ConfigureAwait(false);
        return ids;
    }

    private async Task<List<OutboxMessage>> ResolveRivalsAsync(
        DbContext db, List<OutboxMessage> batch, CancellationToken stop)
    {
        var replacing = batch.FindAll(row => RowContent.InstructionsIn(row.Headers).Replaces);
        if (replacing.Count == 0)
        {
            return batch;
        }

        var names = replacing.Select(row => row.MessageId).Distinct().ToList();
        var rivals = await ReadRivalsAsync(db, names, stop).ConfigureAwait(false);
        var applied = replacing.Select(row => row.Id).ToHashSet();
        var obsolete = rivals.GroupBy(rival => rival.Name)
            .SelectMany(named => FindObsolete(named, applied)).ToHashSet();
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
        var gone = applied.Except(rivals.Select(rival => rival.Id));
        HashSet<long> withheld = [.. obsolete, .. early, .. gone];
        return batch.FindAll(row => !withheld.Contains(row.Id));
    }

    /// <summary>A cancellation stays until its own batch has applied it to the node's timer.
    /// </summary>
    private static IEnumerable<long> FindObsolete(IEnumerable<Rival> rivals, HashSet<long> applied)
    {
        var newest = rivals.Where(rival => rival.Instructions.Replaces).MaxBy(rival => rival.Id);
        return from rival in rivals
               where rival == newest
                   ? rival.Instructions.Cancels && applied.Contains(rival.Id)
                   : rival.Id < newest?.Id && (rival.Instructions.Replaces || rival.IsWaiting)
               select rival.Id;
    }

    private async Task<List<Rival>> ReadRivalsAsync(
        DbContext db, List<string> names, CancellationToken stop)
    {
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
               select new Rival(row.Id, row.MessageId, isWaiting, row.Headers),
        ];
    }

    private sealed record Rival(long Id, string Name, bool IsWaiting, string Headers)
    {
        public RowInstructions Instructions { get; } = RowContent.InstructionsIn(Headers);

        public long? Version =>
            RowVersions.TryParse(Headers) is { } content ? RowVersions.Of(content) : null;
    }
}
