using Gossip.Actors;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>A whole node that starts once with its wall clock far ahead.</summary>
[Row("E3")]
public sealed class WrongClockTests
{
    private const int Entries = 2100;

    [Fact]
    public async Task It_keeps_what_it_has_and_says_why()
    {
        await using var store = new MemoryStore();
        await using (var right = await StartAsync(store, TimeProvider.System))
        {
            for (var i = 0; i < Entries; i++)
            {
                await Cluster.PublishAsync(right, $"{i}");
            }
        }

        await using var wrong = await StartAsync(store, new AheadTime());
        await Cluster.UntilAsync(
            () => Task.FromResult(wrong.Status().ForgettingSuspended is not null),
            () => "nothing is said of the clock");
        Assert.Contains("400.0 days", wrong.Status().ForgettingSuspended);
        Assert.Equal(Entries, (await Cluster.StatusAsync(wrong)).Statistics.Entries);
    }

    private static Task<GossipNode> StartAsync(MemoryStore store, TimeProvider time) =>
        GossipNode.StartAsync(
            new()
            {
                Listen = null,
                Topics = [Cluster.Topic],
                Retention = new()
                {
                    Keep = TimeSpan.FromHours(1),
                    SweepInterval = TimeSpan.FromMilliseconds(100),
                },
            },
            new() { Store = store },
            NullLoggerFactory.Instance,
            time,
            CancellationToken.None);

    private sealed class AheadTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(400);
    }
}
