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
}
