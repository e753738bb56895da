using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Upkeep;

namespace Gossip.Mqtt.Tests;

public sealed class RecordQuotaTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void An_expired_record_is_charged_until_snapshots_omit_it()
    {
        var quota = new RecordQuota(10_000, long.MaxValue, _time);
        quota.Update("key", "name", 6_000);
        quota.NoteExpired("key");

        _time.Elapsed = SessionStore.KeepExpired - TimeSpan.FromSeconds(1);
        Assert.True(quota.IsExceededBy("name"));
        Assert.False(quota.IsExceededBy("other"));

        _time.Elapsed = SessionStore.KeepExpired;
        Assert.False(quota.IsExceededBy("name"));
    }

    [Fact]
    public void Small_records_use_up_their_quota_before_the_memory_of_the_node()
    {
        var quota = new RecordQuota(256 << 20, memoryMax: 10_000, _time);

        Enumerable.Range(0, 10).ToList().ForEach(i => quota.Update($"{i}", "name", 10));

        Assert.True(quota.IsExceededBy("name"));
        Assert.False(quota.IsExceededBy("other"));
    }

    [Fact]
    public void A_record_that_is_written_again_after_its_expiry_stays_charged()
    {
        var quota = new RecordQuota(10_000, long.MaxValue, _time);
        quota.Update("key", "name", 6_000);
        quota.NoteExpired("key");
        quota.Update("key", "name", 6_000);

        _time.Elapsed = SessionStore.KeepExpired;

        Assert.True(quota.IsExceededBy("name"));
        Assert.False(quota.IsExceededBy("other"));
    }

    [Fact]
    public void A_deleted_queue_frees_its_bytes_at_once()
    {
        var quota = new RecordQuota(10_000, long.MaxValue, _time);
        quota.UpdateQueue("key", "name", 6_000);
        Assert.True(quota.IsExceededBy("name"));

        quota.NoteExpired("key");

        Assert.False(quota.IsExceededBy("name"));
    }

    [Fact]
    public void Other_topics_reduce_a_share_only_if_there_is_another_name()
    {
        var quota = new RecordQuota(256 << 20, 100_000, _time) { MemoryUsed = () => 100_000 };
        quota.Update("key", "name", 3_000);
        Assert.False(quota.IsExceededBy("name"));

        quota.Update("other", "other", 10);

        Assert.True(quota.IsExceededBy("name"));
    }

    private sealed class ManualTime : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
