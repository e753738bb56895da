using Gossip.Actors.Protocol;
using Gossip.Simulation;

namespace Gossip.Tests.Scenarios;

/// <summary>Of an author that has gone, a node keeps the last segment and sends nothing.</summary>
[Row("E4")]
[Slow]
public sealed class DepartedAuthorTests
{
    [Fact]
    public void A_trimmed_log_rests_and_goes_on_when_its_author_returns()
    {
        var cluster = new Cluster(new() { Nodes = 3, Seed = 1, Forgets = true });
        var (author, others) = (cluster[0], cluster.Nodes[1..].ToList());
        others.ForEach(n => n.Options = n.Options with { Retention = new() { TopicBytesMax = 1 } });
        cluster.Nodes.ToList().ForEach(node => node.Start());
        for (var i = 0; i < 1030; i++)
        {
            author.PublishAndWait("t", BitConverter.GetBytes(i));
        }

        cluster.RunFor(TimeSpan.FromSeconds(5));
        author.Stop();
        cluster.RunFor(TimeSpan.FromMinutes(2));
        Assert.All(others, node => Assert.Single(node.Delivered("t")));
        cluster[1].PublishAndWait("t", "one"u8.ToArray());
        var next = cluster[1].PublishAndWait("t", "two"u8.ToArray());
        Assert.Empty(cluster[1].Find(next.Entry)!.Header.Clock);

        // It still has all that the others removed, and none of it comes back.
        var received = cluster[1].Record[Counter.EntriesReceived];
        author.Start();
        Assert.Equal(1031, author.PublishAndWait("t", "back"u8.ToArray()).Dot.Seq);
        cluster.RunFor(20 * author.Options.Times.RoundInterval);
        Assert.Equal(received + 1, cluster[1].Record[Counter.EntriesReceived]);
        Convergence.Quieten(cluster);
    }
}
