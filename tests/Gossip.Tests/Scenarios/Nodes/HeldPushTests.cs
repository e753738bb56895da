namespace Gossip.Tests.Nodes;

/// <summary>Entries that wait for a shared push reach peers when their topic stops.</summary>
[Slow]
public sealed class HeldPushTests
{
    private const int Publishes = 40;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_shutdown_or_a_forced_leave_pushes_them_first(bool leaves)
    {
        // Without rounds, and with an author whose timers never come due, only pushes replicate.
        await using var cluster = new Cluster(onDisk: false)
        {
            Time = name => name == "author" ? new CreepingClock() : TimeProvider.System,
            Tune = (_, o) => o with { Times = new() { RoundInterval = TimeSpan.FromHours(1) } },
        };
        var author = await cluster.StartAsync("author", o => o with { Topics = [] });
        await author.JoinAsync(Cluster.Topic, default);
        var reader = await cluster.StartAsync("reader", null, author);
        await Cluster.CompareAsync(reader, 1);
        for (var i = 0; i < Publishes; i++)
        {
            await Cluster.PublishAsync(author, $"{i}");
        }

        await (leaves
            ? author.LeaveTopicAsync(Cluster.Topic.Value, force: true)
            : cluster.StopAsync(author));

        await Cluster.ConvergeAsync(Publishes, reader);
    }

    /// <summary>Advances by one tick for each reading, so that any rate of commits is high.
    /// </summary>
    private sealed class CreepingClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Increment(ref _ticks);
    }
}
