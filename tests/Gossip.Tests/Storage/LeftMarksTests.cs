using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sql;

namespace Gossip.Tests.Storage;

/// <summary>The marks of left topics stay, so a leave must not read those of the others.</summary>
public sealed class LeftMarksTests : SqliteTestBase
{
    [Fact]
    public async Task The_marks_are_searched_once_and_other_keys_are_found_by_their_index()
    {
        await using var store = await SqliteStore.OpenAsync(Directory, Go);
        ITopicRemovalStore removal = store;
        var topics = Array.ConvertAll(["early", "unseen", "own"], n => TopicRef.Public(new(n)));
        foreach (var topic in topics)
        {
            await store.JoinAsync(topic, null, Go);
        }

        await MarkBehindTheStoreAsync(topics[0]);
        await removal.DeleteLeftAsync(Go);
        await MarkBehindTheStoreAsync(topics[1]);
        await removal.LeaveAsync(topics[2], Go);
        await removal.DeleteLeftAsync(Go);

        var undeleted = await store.Writer.WithAsync((s, _) => SqlLeftTopics.Undeleted(s), Go);
        Assert.Equal([topics[1].Id], undeleted);
        Assert.StartsWith("SEARCH", await store.Writer.WithAsync((s, _) => PlanOf(s), Go));

        Task MarkBehindTheStoreAsync(TopicRef topic) => store.Writer.WriteAsync(
            (session, _) => session.Transact(() => SqlLeftTopics.Mark(session, topic)), Go);

        static string PlanOf(SqlSession session) => session
            .Rows($"EXPLAIN QUERY PLAN SELECT key FROM meta WHERE {session.KeyStartsWith("a:")}")
            .Select(row => row.GetString(3)).Single();
    }
}
