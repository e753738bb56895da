using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>A node whose knowledge of a member is lost every five seconds by a restart.</summary>
public sealed class StandstillTests
{
    private static readonly MemberCopy Member = new(new SimulatedKeys(1).Self) { HasTopic = true };

    private readonly TopicFitness _fitness = new(true, TimeSpan.FromSeconds(15), TimeSpan.Zero);

    [Theory]
    [InlineData(false, TopicCondition.Behind)]
    [InlineData(true, TopicCondition.Current)]
    public void It_is_behind_only_while_it_delivers_nothing(bool delivers, TopicCondition expected)
    {
        for (var second = 0; second < 30; second++)
        {
            var restartedAt = TimeSpan.FromSeconds(second - (second % 5));
            var copy = second % 5 == 4 ? Member : Member with { LacksSince = restartedAt };
            Assert.Equal(
                second < 10 ? TopicCondition.Current : expected,
                Judge(copy, delivers ? second : 0, second));
        }

        var equal = Member with { FetchedAsOf = TimeSpan.FromSeconds(30) };
        Assert.Equal(TopicCondition.Current, Judge(equal, delivers ? 30 : 0, 30));
    }

    private TopicCondition Judge(MemberCopy copy, long position, int second) => _fitness
        .Judge(new() { Members = [copy], Position = position }, TimeSpan.FromSeconds(second))
        .Condition;
}
