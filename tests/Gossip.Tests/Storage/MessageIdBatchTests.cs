using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Tests.Storage;

/// <summary>How SQLite looks up and records the message ids of a large batch.</summary>
[Row("E2")]
public sealed class MessageIdBatchTests : SqliteTestBase
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 100).Select(i => $"id-{i}")];

    [Fact]
    public async Task The_writer_looks_up_and_records_a_batch_with_few_statements()
    {
        await using var store = await OpenAsync();
        List<string> statements = [];
        strdelegate_trace trace = (_, sql) => statements.Add(sql);
        await store.Writer.DoAsync(
            (session, _) => raw.sqlite3_trace(ConnectionOf(session).Handle, trace, null), Go);

        Assert.All(await FindAsync(store), Assert.Empty);
        Assert.InRange(CountStatements(), 1, 4);

        await CommitAsync(store, 1, Names);
        Assert.InRange(CountStatements(), 5, 20);

        int CountStatements() =>
            statements.Count(sql => sql.Contains("message_ids", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_batch_finds_an_id_that_is_only_in_the_tail()
    {
        await using var store = await OpenAsync();
        await CommitAsync(store, 1, "first");
        await CommitAsync(store, 2, Names[^1]);
        Assert.True(store.Writer.Tail.MayHold(Log.Topic));

        var found = await FindAsync(store);

        Assert.Equal(Log[2].Id, Assert.Single(found[^1]).Receipt.Entry);
    }

    private static SqliteConnection ConnectionOf(SqlSession session) =>
        (SqliteConnection)typeof(SqliteSession)
            .GetField("_connection", BindingFlags.Instance | BindingFlags.NonPublic)!
            .GetValue(session)!;

    private Task CommitAsync(SqliteStore store, long seq, params string[] ids)
    {
        Log.Add([.. ids.Select(id => new Payload(new byte[1], [new("message-id", id)]))], 2000);
        return store.CommitAsync(Log.Append(seq, seq, seq), 1, Go);
    }

    private Task<IdentifiedMessage[][]> FindAsync(IMessageIdStore store) => store.FindIdsAsync(
        Log.Topic, [.. Names.Select(id => IdentifiedMessage.HashOf(Log.Topic, id))], _ => true, Go);
}
