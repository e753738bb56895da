using System.Data.Common;
using System.Text.Json;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Why the relay must not use a database. It completes "The outbox …".</summary>
/// <param name="Message">The cause and the remedy.</param>
/// <param name="CorruptsRows">Whether a message is already damaged when it is saved.</param>
internal sealed record DatabaseRefusal(string Message, bool CorruptsRows = false);

/// <summary>
/// Checks what the relay assumes of a provider and its tables, with rows that it rolls back.
/// </summary>
internal sealed class DatabaseCheck(DbOutbox outbox)
{
    private static readonly byte[] Body = [.. Enumerable.Range(0, 256).Select(i => (byte)i)];

    /// <summary>No topic has such a name, and each check has its own.</summary>
    private readonly string _topic = $"*check {NodeRandom.NextHex(16)}";

    /// <summary>Runs no statement, because it could be part of another's transaction.</summary>
    public Task<DatabaseRefusal?> CheckConnectionAsync() =>
        outbox.UseContextAsync(
            one => outbox.UseContextAsync(other => Task.FromResult(Compare(one, other))));

    /// <exception cref="DbException">The database has refused a statement.</exception>
    public async Task<DatabaseRefusal?> CheckRoundTripAsync(DbContext db, CancellationToken stop)
    {
        DatabaseRefusal? refusal;
        var transaction = await db.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            try
            {
                refusal = await UseRowsAsync(db, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (e is InvalidOperationException or NotSupportedException
                && e.InnerException is not DbException)
            {
                refusal = new(
                    $"cannot run its statements with {db.Database.ProviderName}. Use a tested "
                    + $"provider. {e.Message}");
            }

            await transaction.RollbackAsync(stop).ConfigureAwait(false);
        }

        var left = await Own(db).Select(row => row.Id).ToListAsync(stop).ConfigureAwait(false);
        if (left.Count == 0)
        {
            return refusal;
        }

        await db.DeleteMessagesAsync(left, stop).ConfigureAwait(false);
        return new(
            "has a table that keeps rows after a rollback, so it would publish their messages. Use "
            + "a storage engine with transactions.");
    }

    /// <summary>A column of a JSON type can spell the same headers differently.</summary>
    private static bool HasHeader(string headers)
    {
        try
        {
            return RowContent.Parse(headers).Headers.GetValueOrDefault("Check") == "ä";
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static DatabaseRefusal? Compare(DbContext one, DbContext other)
    {
        if (!one.Database.IsRelational())
        {
            return new("needs a relational database. For tests, use SQLite.");
        }

        return one.Database.GetDbConnection() == other.Database.GetDbConnection()
            ? new(
                "cannot use contexts that share one connection, because it would publish messages "
                + "whose transactions are still open. Configure a connection string instead. For "
                + "SQLite in memory, use 'Data Source=NAME;Mode=Memory;Cache=Shared', and keep one "
                + "connection open.")
            : null;
    }

    private async Task<DatabaseRefusal?> UseRowsAsync(DbContext db, CancellationToken stop)
    {
        await db.InsertAsync(CreateRow("1"), stop).ConfigureAwait(false);
        await db.InsertAsync(CreateRow("2"), stop).ConfigureAwait(false);

        var read = await Own(db).OrderBy(row => row.Id).ToListAsync(stop).ConfigureAwait(false);
        if (!read.Select(row => row.MessageId).SequenceEqual(["1", "2"])
            || read[0].Id == read[1].Id)
        {
            return new(
                "does not find the rows that it has inserted, in their order. Make "
                + "OutboxMessage.Id an identity column, and let the relay read all rows.");
        }

        if (!read[0].Data.SequenceEqual(Body) || !HasHeader(read[0].Headers))
        {
            return new(
                "does not get back the body and the headers that it has stored. Give the columns "
                + "Data and Headers types without a limit, and remove conversions from them.",
                CorruptsRows: true);
        }

        await new TopicRows(outbox, _topic).ReadBatchAsync(db, [], stop).ConfigureAwait(false);
        if (await db.DeleteMessagesAsync([read[0].Id], stop).ConfigureAwait(false) != 1)
        {
            return new("cannot delete the rows that it has published. Allow it to delete them.");
        }

        outbox.DefersDeletions = Providers.HasOneWriter(db)
            && !await ReusesIdsAsync(db, read[1].Id, stop).ConfigureAwait(false);
        return null;
    }

    /// <summary>SQLite reuses the highest ids of a table without <c>AUTOINCREMENT</c>.</summary>
    private async Task<bool> ReusesIdsAsync(DbContext db, long highest, CancellationToken stop)
    {
        await db.DeleteMessagesAsync([highest], stop).ConfigureAwait(false);
        await db.InsertAsync(CreateRow("3"), stop).ConfigureAwait(false);
        return await Own(db).AnyAsync(row => row.Id <= highest, stop).ConfigureAwait(false);
    }

    private IQueryable<OutboxMessage> Own(DbContext db) =>
        db.Rows<OutboxMessage>().Where(row => row.Topic == _topic);

    /// <summary>It is never due, in case other instances see it.</summary>
    private OutboxMessage CreateRow(string id) => new()
    {
        Topic = _topic,
        MessageId = id,
        DueAt = long.MaxValue,
        NotBefore = long.MaxValue,
        Headers = """{"Check":"\u00E4"}""",
        Data = Body,
    };
}
