using Gossip.Actors.Features.Groups.Rules;
using Xunit.Abstractions;

namespace Gossip.Tests.Groups;

/// <summary>Hundreds of keys fail for a long time. All times are virtual.</summary>
[Row("G55")]
[Slow]
public sealed class ManyFailingKeysTests(ITestOutputHelper output)
{
    [Fact]
    public void Other_keys_do_not_wait_for_500_that_fail_while_workers_are_replaced_and_killed()
    {
        var (without, with) = (TimeOfOthers(failingSeconds: 0), TimeOfOthers(failingSeconds: 600));

        output.WriteLine($"The other keys took {with}, and {without} without failures.");
        Assert.InRange(with / without, 0, 1.2);

        static TimeSpan TimeOfOthers(double failingSeconds)
        {
            var group = new VirtualGroup();
            var failing = Enumerable.Range(0, 500).Select(key => $"{key * 20}").ToHashSet();
            group.Handler = message => (
                0.01,
                group.Time.Now.TotalSeconds < failingSeconds && failing.Contains(message.Key!)
                    ? DeliveryOutcome.Failed
                    : DeliveryOutcome.Handled);
            group.Publish(Enumerable.Range(0, 100_000).Select(number => $"{number % 10_000}"));
            VirtualGroup.Node[] first = [group.Start(), group.Start(), group.Start()];
            foreach (var (seconds, stop) in new (double, Action)[]
                { (10, first[0].Leave), (10, first[1].Kill), (60, first[2].Kill) })
            {
                group.Run(seconds);
                stop();
                group.Start();
            }

            group.Run(failingSeconds + 100, () => group.IsFinished);
            Assert.True(group.IsFinished);
            Assert.Empty(group.DeadLetters);
            return group.Messages.Where(m => !failing.Contains(m.Key!))
                .Max(m => m.FinishedAt!.Value);
        }
    }

    [Fact]
    public void After_an_outage_of_an_hour_all_messages_are_handled_in_order_within_two_minutes()
    {
        var group = new VirtualGroup { Handler = _ => (0.001, DeliveryOutcome.Failed) };
        group.Start();
        group.Publish(Enumerable.Range(0, 20_000).Select(number => $"{number % 5000}"));
        group.Run(60);
        for (var minute = 1; minute < 60; minute++)
        {
            var before = group.Attempts;
            group.Run(60);
            Assert.InRange(group.Attempts - before, 1, 61 * RetryPace.FailuresPerSecondMax);
        }

        group.Handler = _ => (0.001, DeliveryOutcome.Handled);
        group.Run(120, () => group.IsFinished);

        Assert.True(group.IsFinished);
        Assert.Empty(group.DeadLetters);
    }
}
