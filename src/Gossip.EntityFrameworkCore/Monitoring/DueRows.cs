using System.Data.Common;
using Gossip.Actors.Packages;
using Gossip.Actors.Protocol;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Tells the node which rows are still unpublished, and which are timers.</summary>
internal sealed class DueRows(DbOutbox outbox) : IOutboxBacklog
{
    public async Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(
        CancellationToken stop)
    {
        var subject = $"The outbox of {outbox.Name}";

        // Its relay never runs, as the node's problems say, and its database may be unsafe to read.
        if (outbox.Monitor.Refusal is not null)
        {
            return [];
        }

        OutboxBacklog backlog;
        try
        {
            backlog = await outbox
                .UseContextAsync(db => OutboxBacklog.ReadAsync(db, outbox.Clock.DueBy, stop))
                .ConfigureAwait(false);
        }
        catch (DbException e)
        {
            return [(null, $"{subject} cannot read its table. {OutboxLog.Describe(e)}")];
        }

        // A row that waits only for peers has been published.
        var due = backlog.Topics.FindAll(topic => topic.Waiting > topic.Unacknowledged);
        outbox.Commits.Wake([.. due.Select(topic => topic.Name)]);
        var failures = string.Concat(backlog.Failures.Select(failure => $" {failure}"));
        return due.ConvertAll(topic => (
            (string?)topic.Name,
            $"{subject} has unpublished rows for topic '{topic.Name}' "
            + $"({topic.Waiting - topic.Unacknowledged}).{(topic.Failing > 0 ? failures : "")}"));
    }

    public async Task<OutboxTimer[]> ListTimersAsync(
        TopicName topic, string? name, CancellationToken stop)
    {
        if (outbox.Monitor.Refusal is not null)
        {
            return [];
        }

        // The caller's tenant or transaction must not decide what the query sees.
        Task<OutboxTimer[]> reading;
        using (ExecutionContext.SuppressFlow())
        {
            reading = Task.Run(() => outbox.UseContextAsync(ReadAsync), stop);
        }

        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (Exception e) when (name is not null && e is not OperationCanceledException)
        {
            // A cancellation works without the row, and needs it only to report that it has waited.
            return [];
        }

        async Task<OutboxTimer[]> ReadAsync(DbContext db)
        {
            // A public topic has one spelling, but an owned one has several.
            var spellings = topic.IsPublic
                ? [topic.Value]
                : await db.Rows<OutboxMessage>().Select(row => row.Topic).Distinct()
                    .ToListAsync(stop).ConfigureAwait(false);
            List<OutboxTimer> timers = [];
            foreach (var text in spellings.Where(t => OutboxTimers.NameOf(outbox.Node, t) == topic))
            {
                timers.AddRange(await new DelayedRows(outbox, text).ListAsync(db, name, stop)
                    .ConfigureAwait(false));
            }

            return [.. timers];
        }
    }
}
