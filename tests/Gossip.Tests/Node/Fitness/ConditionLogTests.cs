using Gossip.Actors.Node.Topics.Fitness;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Fitness;

/// <summary>Only a catch-up that keeps somebody waiting is logged.</summary>
public sealed class ConditionLogTests : IDisposable
{
    private static readonly TopicRef Orders = TopicRef.Public(new("orders"));

    private readonly LoggedWarnings _lines = new() { Level = LogLevel.Information };
    private readonly FakeTimeProvider _time = new();
    private readonly ConditionLog _log;

    public ConditionLogTests() =>
        _log = new(new(new(Some.Author(1), 1, "test", ""), new(), new(_time), _lines, default));

    public void Dispose() => _lines.Dispose();

    [Fact]
    public void Short_catch_ups_are_not_logged_however_many_there_are()
    {
        var orders = Track(Orders);
        for (var i = 0; i < 3; i++)
        {
            Report(FitnessCause.Receiving, seconds: 2, orders);
            Report(FitnessCause.None, seconds: 2, orders);
        }

        Assert.Empty(_lines.With(""));
    }

    [Fact]
    public void A_long_catch_up_has_two_lines_for_all_topics_of_the_user()
    {
        var (orders, prices) = (Track(Orders), Track(TopicRef.Public(new("prices"))));
        var delayed = Track(CompanionTopics.SchedulesOf(Orders.Id));

        Report(FitnessCause.Receiving, seconds: 2, orders);
        Report(FitnessCause.Receiving, seconds: 10, orders, prices, delayed);
        Report(FitnessCause.None, seconds: 10, orders, prices, delayed);

        Assert.Equal(
            [
                "This node is still catching up on topics 'orders', 'prices': it is receiving "
                + "messages from its peers.",
                "This node has caught up on topics 'orders', 'prices'.",
            ],
            _lines.With(""));
    }

    private static TrackedTopic Track(TopicRef topic) =>
        new(topic, new(hasCaughtUp: false, TimeSpan.FromSeconds(15), TimeSpan.Zero));

    private void Report(FitnessCause cause, int seconds, params TrackedTopic[] topics)
    {
        Array.ForEach(topics, tracked => tracked.Report = new(cause));
        for (var second = 0; second < seconds; second++)
        {
            _log.ReportChanges(topics, hasMember: true);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
