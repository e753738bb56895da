using System.Data.Common;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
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
        TopicName? topic, string? name, CancellationToken stop)
    {
        if (outbox.Monitor.Refusal is not null)
        {
            return [];
        }

        try
        {
            return await UseContextAsync(ReadAsync, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (name is not null && e is not OperationCanceledException)
        {
            // A cancellation works without the row, and needs it only to report that it has waited.
            return [];
        }

        async Task<OutboxTimer[]> ReadAsync(DbContext db)
        {
            List<OutboxTimer> timers = [];
            foreach (var text in await ListSpellingsAsync(db, topic, stop).ConfigureAwait(false))
            {
                timers.AddRange(await new DelayedRows(outbox, text).ListAsync(db, name, stop)
                    .ConfigureAwait(false));
            }

            return [.. timers];
        }
    }

    public async Task<int> EraseAsync(TopicName topic, string partitionKey, CancellationToken stop)
    {
        if (outbox.Monitor.Refusal is { } refusal)
        {
            throw new GossipException(
                GossipErrorCodes.EraseRefused,
                $"Nothing was erased, because the outbox {refusal.Message}");
        }

        return await UseContextAsync(
            async db => await new KeyedRows(
                    outbox, await ListSpellingsAsync(db, topic, stop).ConfigureAwait(false),
                    partitionKey)
                .EraseAsync(db, stop).ConfigureAwait(false),
            stop).ConfigureAwait(false);
    }

    /// <summary>The caller's tenant or transaction must not decide what a query sees.</summary>
    private Task<T> UseContextAsync<T>(Func<DbContext, Task<T>> use, CancellationToken stop)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => outbox.UseContextAsync(use), stop);
        }
    }

    /// <summary>
    /// A public topic has one spelling, but an owned one has several. Null stands for all topics.
    /// </summary>
    private async Task<List<string>> ListSpellingsAsync(
        DbContext db, TopicName? topic, CancellationToken stop)
    {
        var all = topic is { IsPublic: true, Value: var only }
            ? [only]
            : await db.Rows<OutboxMessage>().Select(row => row.Topic).Distinct()
                .ToListAsync(stop).ConfigureAwait(false);
        return all.FindAll(
            text => OutboxTimers.NameOf(outbox.Node, text) is { } name && name == (topic ?? name));
    }
}
