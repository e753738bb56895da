using System.Data.Common;
using Gossip.Actors.Packages;

namespace Gossip.EntityFrameworkCore;

/// <summary>Tells a caller that waits for an idle node which rows are still unpublished.</summary>
internal sealed class DueRows(DbOutbox outbox) : IOutboxBacklog
{
    public async Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(
        CancellationToken stop)
    {
        var subject = $"The outbox of {outbox.Name}";
        if (outbox.Monitor.Refusal is { } refusal)
        {
            return [(null, $"{subject} {refusal.Message}")];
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
        return
        [
            .. due.Select(topic => (
                (string?)topic.Name,
                $"{subject} has unpublished rows for topic '{topic.Name}' "
                + $"({topic.Waiting - topic.Unacknowledged}).")),
            .. backlog.Failures.Select(failure => ((string?)null, failure)),
        ];
    }
}
