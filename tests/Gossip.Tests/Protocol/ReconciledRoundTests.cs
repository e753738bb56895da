using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using static Gossip.Tests.Protocol.RoundRig;

namespace Gossip.Tests.Protocol;

/// <summary>Each method finds which logs differ, and shows no others.</summary>
[Row("G3")]
public sealed class ReconciledRoundTests
{
    private static readonly TopicName Topic = new("news");

    [Theory]
    [Row("B4")]
    [Row("B5")]
    [InlineData("clock", 0)]
    [InlineData("bloom", 40)]
    [InlineData("merkle", 40)]
    [InlineData("rateless", 40)]
    [InlineData("auto", 40)]
    public void Each_method_makes_both_equal(string method, int shownMax)
    {
        var rig = new RoundRig(method);
        rig.Share(Topic, Logs(0, 2000), Logs(10, 2010));
        for (var i = 0; i < 3 && !rig.Round().IsEqual; i++)
        {
        }

        // Bloom filters let a difference pass now and then: the next round has another key.
        Assert.Equal(20, rig.Learned);
        Assert.Equal((true, "equal"), (rig.Round().IsEqual, rig.Results[^1].Outcome));
        Assert.InRange(rig.Bytes, 1, 200);
        var first = rig.Results[0].Topics.Single();
        Assert.Equal(method == "auto" ? "rateless" : method, first.Method);
        Assert.Null(first.GaveUp);
        Assert.True(shownMax == 0 || first.Shown + first.Received <= shownMax, $"{first}");
    }

    [Fact]
    [Slow]
    public void One_difference_in_a_hundred_thousand_is_found_in_three_round_trips()
    {
        var rig = new RoundRig("auto");
        rig.Share(Topic, Logs(0, 99_999), Logs(0, 100_000));
        var result = rig.Round();
        Assert.True(result.IsEqual, result.Outcome);
        Assert.Equal(1, rig.Learned);
        Assert.Equal((0, 1), (result.Sent, result.Received));

        // Summary, roots; cells, the digest; its entry would be pulled now.
        var shown = rig.Said.FindIndex(said => said.Message.Topics.Any(t => !t.Rows.IsEmpty));
        Assert.InRange(shown, 1, 5);
        Assert.InRange(rig.Bytes, 1, 10_000);
    }

    [Theory]
    [InlineData(0, 30_000)]
    [InlineData(30_000, 0)]
    [InlineData(20_000, 20_000)]
    [Slow]
    public void Where_much_differs_everything_is_shown_in_pages(int here, int there)
    {
        var rig = new RoundRig("auto");
        rig.Share(Topic, Logs(0, here), Logs(100_000, 100_000 + there));
        var result = rig.Round();
        Assert.True(result.IsEqual, result.Outcome);
        Assert.Equal(here + there, rig.Learned);
        Assert.Equal((here, there), (result.Sent, result.Received));
        Assert.InRange(rig.Said.Max(said => said.Message.Topics.Sum(t => t.Rows.Length)), 1, 1536);
        Assert.Equal("equal", rig.Round().Outcome);

        // A publish may wait for peers: none is thought to hold what was not compared yet.
        Assert.InRange(rig.Equal[0], 0, 11_000);
        Assert.Equal(here + there, rig.Equal[^1]);
    }

    /// <summary>DeCube's threshold: a tenth of the estimated differences.</summary>
    [Theory]
    [Row("B7")]
    [InlineData(4_000, 300, false)]
    [InlineData(4_000, 500, true)]
    public void Above_a_tenth_everything_is_shown_and_the_ratio_is_told(
        int logs, int differing, bool isWhole)
    {
        var rig = new RoundRig("rateless");
        rig.Share(Topic, Logs(0, logs - differing), Logs(0, logs));
        var result = rig.Round();
        Assert.True(result.IsEqual, result.Outcome);
        Assert.Equal(differing, rig.Learned);
        Assert.Equal(
            isWhole, result.Outcome.Contains("logs differ", StringComparison.Ordinal));
        Assert.Equal(isWhole ? logs : differing, result.Topics.Single().Received);

        // What it had expected can be compared with what there was.
        long Counted(Counter counter, string label) =>
            rig.Counted.GetValueOrDefault((counter, label));

        Assert.Equal(1, Counted(Counter.TopicsCompared, "rateless"));
        Assert.Equal(differing, Counted(Counter.DifferencesFound, "rateless"));
        Assert.Equal(isWhole ? 1 : 0, Counted(Counter.TopicsShownWhole, "many-differences"));
        Assert.Equal(isWhole ? differing : 0, Counted(Counter.DifferencesActual, "rateless"));
        Assert.InRange(
            Counted(Counter.DifferencesEstimated, "rateless"),
            isWhole ? differing / 2 : 0, isWhole ? differing * 2 : 0);
    }

    [Theory]
    [Row("B7")]
    [InlineData("rateless", 2, 300, true)]
    [InlineData("rateless", 30, 500, false)]
    [InlineData("merkle", 2, 300, true)]
    [InlineData("merkle", 30, 500, false)]
    [Slow]
    public void The_full_sync_percentage_is_a_setting(
        string method, int percent, int differing, bool isWhole)
    {
        var options = new GossipAntiEntropyOptions { Method = method, FullSyncPercent = percent };
        var rig = new RoundRig(options, options);
        rig.Share(Topic, Logs(0, 4_000 - differing), Logs(0, 4_000));

        var result = rig.Round();

        Assert.Equal((true, differing), (result.IsEqual, rig.Learned));
        Assert.Equal(isWhole ? 4_000 : differing, result.Topics.Single().Received);
    }

    [Fact]
    [Row("B5")]
    [Slow]
    public void A_shallower_tree_takes_fewer_messages_and_more_bytes_with_any_peer()
    {
        var (shallow, deep) = (Walk(8), Walk(16));

        Assert.True(shallow.Messages < deep.Messages, $"{shallow} {deep}");
        Assert.True(shallow.Bytes > deep.Bytes, $"{shallow} {deep}");

        static (int Messages, int Bytes) Walk(int depth)
        {
            var options = new GossipAntiEntropyOptions { Method = "merkle", MerkleDepth = depth };
            var rig = new RoundRig(options, new GossipAntiEntropyOptions());
            rig.Share(Topic, Logs(0, 19_995), Logs(0, 20_000));
            var topic = rig.Round().Topics.Single();
            Assert.Equal(("merkle", null, 5), (topic.Method, topic.GaveUp, topic.Received));
            return (rig.Said.Count, rig.Said.Sum(said => said.Bytes));
        }
    }

    [Fact]
    public void A_peer_that_expects_more_differences_than_there_can_be_disturbs_no_sum()
    {
        var topic = new TopicRound(new(
            TopicId.OfPublic(Topic), Topic, default,
            ImmutableSortedDictionary<LogId, LogDigest>.Empty, true), key: null);
        byte[] gaveUp = [0, 1, .. Enumerable.Repeat((byte)0xff, 8), 0x7f];
        Assert.Null(topic.Answer(new("rateless", 1, gaveUp)));
        Assert.Equal(
            (int.MaxValue, "many-differences"),
            (topic.Describe().Estimate, topic.Describe().Reason));
    }

    /// <summary>
    /// A node that has fetched a part goes on from there, whoever begins the round.
    /// </summary>
    [Fact]
    [Slow]
    public void Each_part_of_a_topic_can_be_completed()
    {
        int[] sizes = [0, 1, 50, 100, 250, 400, 490, 499];
        Assert.All(
            from method in GossipAntiEntropyOptions.MethodNames
            from size in sizes
            from isFirst in new[] { true, false }
            select (method, size, isFirst),
            part =>
            {
                var rig = new RoundRig(part.method);
                var (some, all) = (Logs(0, part.size), Logs(0, 500));
                rig.Share(Topic, part.isFirst ? some : all, part.isFirst ? all : some);
                for (var i = 0; i < 4 && !rig.Round().IsEqual; i++)
                {
                }

                Assert.Equal("equal", rig.Round().Outcome);
            });
    }

    [Fact]
    public void Somebody_may_ask_for_another_method()
    {
        var rig = new RoundRig("clock");
        rig.Share(Topic, Logs(0, 3), Logs(0, 4));
        Assert.True(rig.Round("merkle").IsEqual);
        Assert.Equal("merkle", rig.Results[0].Topics.Single().Method);
    }
}
