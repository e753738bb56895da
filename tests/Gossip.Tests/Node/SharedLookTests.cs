using Gossip.Actors.Features.Metrics;

namespace Gossip.Tests.Runtime;

public sealed class SharedLookTests
{
    [Fact]
    public void All_who_read_together_share_a_look_and_none_sees_one_twice()
    {
        var looks = 0;
        var shared = new SharedLook<string>(() => $"{++looks}", TimeProvider.System);
        var (one, other) = (shared.Reader(), shared.Reader());
        Assert.Equal(("1", "1"), (one(), other()));
        Assert.Equal(("2", "2"), (one(), other()));
        Assert.Equal(("3", "3"), (other(), one()));
    }

    [Fact]
    public void A_look_is_not_kept_for_who_reads_much_later()
    {
        var (looks, time) = (0, new SetTime());
        var shared = new SharedLook<string>(() => $"{++looks}", time);
        Assert.Equal("1", shared.Reader()());
        time.Stamp = 2 * time.TimestampFrequency;
        Assert.Equal("2", shared.Reader()());
    }

    private sealed class SetTime : TimeProvider
    {
        public long Stamp { get; set; }

        public override long GetTimestamp() => Stamp;
    }
}
