using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;

namespace Gossip.Tests.Protocol;

/// <summary>Rounds in a topic of which most logs are old.</summary>
public sealed class ActiveLogRoundTests
{
    private static readonly TopicName Topic = new("news");

    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    public void A_busy_round_costs_no_more_than_without_the_old_logs(int logs)
    {
        var (young, aged) = (Busy(3, 3), Busy(logs, logs));
        young.Round();

        var result = aged.Round();

        Assert.Equal((true, 3L, 4L), (result.IsEqual, result.Sent, result.Received));
        Assert.False(HasUsedMethod(aged));
        Assert.InRange(aged.Bytes, 1, young.Bytes * 1.2);
        Assert.Equal(logs, Assert.Single(aged.Equal));
        Assert.Equal("equal", aged.Round().Outcome);
    }

    [Theory]
    [InlineData(3000, 2999)]
    [InlineData(2999, 3000)]
    public void An_old_log_that_one_side_lacks_is_found(int first, int second) =>
        AssertRepairedByMethod(Busy(first, second), learned: 3);

    [Fact]
    public void An_old_log_that_grows_again_is_found()
    {
        var rig = Busy(3000, 3000);
        rig.Advance(Topic, Grown(1500, 2));

        AssertRepairedByMethod(rig, learned: 3);
    }

    [Fact]
    public void A_new_log_is_found_although_the_old_ones_are_equal()
    {
        var rig = Busy(3000, 3000);
        rig.Advance(Topic, Grown(5000, 2));

        AssertRepairedByMethod(rig, learned: 3);
    }

    [Fact]
    public void A_difference_is_found_after_its_log_has_become_quiet()
    {
        var rig = Busy(3000, 3000);
        rig.Wait(ActiveLogs.Period);

        AssertRepairedByMethod(rig, learned: 2);
    }

    [Fact]
    public void Too_many_active_logs_are_compared_by_the_method()
    {
        var rig = Busy(3000, 3000);
        var many = Enumerable.Range(10, ActiveLogs.CountMax).Select(log => Grown(log, 2)).ToList();
        rig.Share(Topic, many, many);

        AssertRepairedByMethod(rig, learned: 2);
    }

    [Fact]
    public void A_method_that_was_asked_for_is_used() =>
        AssertRepairedByMethod(Busy(3000, 3000), learned: 2, "merkle");

    private static void AssertRepairedByMethod(RoundRig rig, int learned, string? method = null)
    {
        Assert.True(rig.Round(method).IsEqual);
        Assert.True(HasUsedMethod(rig));
        Assert.Equal(learned, rig.Learned);
        Assert.Equal("equal", rig.Round().Outcome);
    }

    private static bool HasUsedMethod(RoundRig rig) => rig.Said
        .SelectMany(said => said.Message.Topics).Any(topic => topic.Reconciliation is not null);

    /// <summary>Three logs are active, and each side is ahead in one of them.</summary>
    private static RoundRig Busy(int firstLogs, int secondLogs)
    {
        var rig = new RoundRig("auto");
        rig.Share(Topic, RoundRig.Logs(0, firstLogs), RoundRig.Logs(0, secondLogs));
        rig.Wait(ActiveLogs.Period);
        rig.Share(
            Topic,
            [Grown(0, 5), Grown(1, 2), Grown(2, 2)],
            [Grown(0, 2), Grown(1, 2), Grown(2, 6)]);
        return rig;
    }

    private static LogDigest Grown(int log, int head) => RoundRig.Logs(log, log + 1).Single() with
    {
        Holdings = new(1, head, IntervalSet.Empty),
        HeadIdPrefix = new((ulong)head, (ulong)log),
        Digest = new((ulong)head, (ulong)log),
    };
}
