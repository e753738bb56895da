using Gossip.Actors;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Node.Frame.Problems;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Holds;

/// <summary>When holders are reported, and for how long they count.</summary>
[Row("G57")]
public sealed class HoldReviewTests
{
    private static readonly Hold Billing = new(new(HolderKind.Group, "billing"));

    private readonly Outbox _outbox = new();
    private TimeSpan _now;

    [Fact]
    public void A_topic_is_full_only_after_its_holder_has_filled_it_for_the_whole_grace()
    {
        var retention = Start(new() { TopicBytesMax = 100 }, "orders");

        Assert.Empty(Sweep(retention, 61, ("orders", 101, Billing)));
        Assert.Empty(Sweep(retention, 59, ("orders", 101, Billing)));
        Assert.Equal(["orders full"], Sweep(retention, 1, ("orders", 101, Billing)));
        Assert.Empty(Sweep(retention, 1, ("orders", 100, Billing)));
        Assert.Empty(Sweep(retention, 1, ("orders", 101, Billing)));
    }

    [Fact]
    public void The_quota_of_the_node_stops_the_largest_backlogs_but_not_for_unsent_entries()
    {
        var unsent = Billing with { RefusesPublishes = false };
        var retention = Start(new() { BytesMax = 100, Grace = TimeSpan.Zero }, "a", "b", "c", "d");

        Assert.Equal(["a", "b", "d"], SweepWith(bytesOfB: 55));
        Assert.Equal(["a full", "b full", "d"], SweepWith(bytesOfB: 55));
        Assert.Equal(["a", "d"], SweepWith(bytesOfB: 5));

        IEnumerable<string> SweepWith(long bytesOfB) => Sweep(
            retention, 10, ("a", 60, Billing), ("b", bytesOfB, Billing), ("c", 10, Billing),
            ("d", 500, unsent)).Order();
    }

    [Fact]
    public void Instances_that_share_a_count_of_absence_add_each_hour_once()
    {
        HolderRecord[] instances = [new(), new(), new()];
        var (stored, away) = (0, new Sighting(Billing, IsPresent: false) { Progress = 5L });

        for (var minute = 0; minute < 10 * 60 + 30; minute++)
        {
            stored = instances[minute % 3].CountAbsence(stored, away, TimeSpan.FromMinutes(minute));
        }

        Assert.Equal(10, stored);
        Assert.Equal(0, instances[0].CountAbsence(10, away with { Progress = 6L }, _now));
    }

    [Theory]
    [InlineData(100, 6, false)]
    [InlineData(100, 4, true)]
    [InlineData(10, 1, false)]
    [InlineData(10, 0, true)]
    [InlineData(1000, 6, false)]
    public void A_disk_is_nearly_full_below_a_twentieth_and_five_gibibytes(
        long total, long free, bool isNearlyFull)
    {
        var disk = new DiskSpace(".", new FakeTimeProvider())
        {
            Measure = _ => (free << 30, total << 30),
        };

        Assert.Equal(isNearlyFull, disk.FindProblems().Any(p => p.Code == "disk-nearly-full"));
    }

    [Fact]
    public void A_real_disk_is_measured_and_a_missing_one_is_not()
    {
        Assert.True(new DiskSpace(".", TimeProvider.System).FreeBytes > 0);
        Assert.Empty(new DiskSpace("missing/data", TimeProvider.System).FindProblems());
    }

    private Retention Start(GossipRetentionOptions options, params string[] topics)
    {
        var retention = new Retention(new() { Retention = options });
        foreach (var topic in topics.Select(name => new TopicRef(name)))
        {
            retention.Handle(new Signal.TopicCarried(topic.Id, topic.Name), default, _outbox);
        }

        return retention;
    }

    /// <summary>Each topic has one old block. Returns the topics that are reported.</summary>
    private List<string> Sweep(
        Retention retention, int seconds, params (string Topic, long Bytes, Hold Hold)[] topics)
    {
        _now += TimeSpan.FromSeconds(seconds);
        var now = new ClockReading(_now, (long)_now.TotalMilliseconds);
        retention.Handle(new Signal.SweepDue(), now, _outbox);
        foreach (var (name, bytes, hold) in topics)
        {
            var block = new Segment(new TestLog(new(name), 1).Id, 0, 5, bytes, -1) { CanGo = true };
            var measured = new Signal.StorageMeasured(new TopicRef(name).Id, [block]);
            retention.Handle(measured with { Holds = [hold] }, now, _outbox);
        }

        var effects = _outbox.Drain();
        Assert.DoesNotContain(effects, effect => effect is Effect.Tell(Signal.Trim));
        return
        [
            .. effects.OfType<Effect.Show>().Select(show => show.View).OfType<StatusView.Stored>()
                .Last().Held
                .Select(held => held.Topic.Name.Value + (held.RefusesPublishes ? " full" : "")),
        ];
    }
}
