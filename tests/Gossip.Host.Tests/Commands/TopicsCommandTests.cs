using Gossip.AspNetCore.Contracts;
using Gossip.Host.Commands;

namespace Gossip.Host.Tests.Commands;

public sealed class TopicsCommandTests
{
    [Fact]
    public void Who_deleted_entries_is_told_what_an_equal_root_says()
    {
        Assert.Null(TopicTables.FloorNote([Topic("whole", 1)]));
        var note = TopicTables.FloorNote([Topic("whole", 1), Topic("news", 1, 3072)]);
        Assert.Contains("entries of: news.", note, StringComparison.Ordinal);
        Assert.Contains("equal entries above the floor", note, StringComparison.Ordinal);
    }

    private static TopicShape Topic(string name, params long[] floors) => new(
        name, "", "", 229, 229, 0, 1, 0, 0, 3300,
        [.. floors.Select(floor => new RowShape("", "", floor, 3300, "", 3300, null, ""))],
        [], [], [], [], "global")
    {
        Limits = new(0, "", 0, "", [], []),
    };
}
