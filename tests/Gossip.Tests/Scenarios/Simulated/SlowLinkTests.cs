using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.Scenarios;

/// <summary>Catching up over slow links with default settings, on virtual time.</summary>
[Row("G19")]
[Slow]
public sealed class SlowLinkTests
{
    private const int KiB = 1024;

    [Theory]
    [InlineData(32, 2, 300, 256)]
    [InlineData(32, 600, 300, 256)]
    [InlineData(256, 600, 250, 4 * KiB)]
    [InlineData(700, 50, 250, 8 * KiB)]
    [InlineData(10_000, 600, 300, 64 * KiB)]
    public void A_backlog_arrives_at_the_rate_of_the_link_and_lets_another_topic_pass(
        int kilobits, int roundTripMs, int entries, int size)
    {
        var result = CatchUp(new(kilobits, roundTripMs, entries, size));

        Assert.InRange(result.OtherTopic.TotalSeconds, 0, 5);

        // The first round of each side begins before the other has named its second topic.
        Assert.InRange(result.RoundsFailed, 0, 2);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void The_largest_payload_arrives_over_32_kbits(bool isPushed, bool isMutual) =>
        CatchUp(new(32, 600, 1, 256 * KiB) { IsPushed = isPushed, IsMutual = isMutual });

    [Theory]
    [InlineData(1, 256 * KiB, false)]
    [InlineData(1, 256 * KiB, true)]
    [InlineData(200, KiB, false)]
    public void A_transfer_survives_the_pause_of_a_retransmission(
        int entries, int size, bool isPushed) => CatchUp(
        new(32, 2, entries, size) { IsPushed = isPushed, Pause = TimeSpan.FromSeconds(20) }, 2);

    /// <summary>One node's request has to wait behind the payload that it is sending.</summary>
    [Fact]
    public void Two_nodes_that_lack_a_large_payload_of_each_other_get_them_in_turn() =>
        CatchUp(new(32, 600, 1, 256 * KiB) { IsMutual = true }, ratioMax: 2.1);

    [Fact]
    public void Two_backlogs_move_in_opposite_directions_at_once() =>
        CatchUp(new(32, 600, 150, KiB) { IsMutual = true });

    [Theory]
    [InlineData(2, 1, 256 * KiB)]
    [InlineData(600, 1, 256 * KiB)]
    [InlineData(600, 600, 256)]
    public void Three_holders_send_no_entry_twice(int roundTripMs, int entries, int size) =>
        CatchUp(new(32, roundTripMs, entries, size) { Holders = 3 });

    [Fact]
    public void The_backlogs_of_many_topics_share_one_window()
    {
        var result = CatchUp(new(64, 300, 20, KiB) { Topics = 30 });

        Assert.InRange(result.OtherTopic.TotalSeconds, 0, 5);
    }

    private static SlowCatchUp CatchUp(SlowBacklog backlog, double ratioMax = 1.5)
    {
        var result = backlog.CatchUp(new(backlog.Holders + 1, 1, Mutation.None));
        Assert.True(
            result is { Copies: 0, Disconnects: 0, Score: 0 } && result.Ratio <= ratioMax,
            $"{result}");
        return result;
    }
}
