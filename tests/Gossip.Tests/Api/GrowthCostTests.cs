using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Keys;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Simulation;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Library;

/// <summary>An operation on one thing allocates no more among many things than among a few.
/// </summary>
[Slow]
public sealed class GrowthCostTests
{
    private const int Few = 10;
    private const int Many = 500;

    [Fact]
    public void Creating_and_deleting_a_group_does_not_visit_the_other_groups()
    {
        var keys = new SimulatedKeys(1);
        var machine = new GroupCoordinator(new(keys.Self, 0, "test", ""), keys, () => 7);
        var outbox = new Outbox();
        var created = 0;

        var few = CostAmong(Few);
        Assert.InRange(CostAmong(Many), 1, few * 3 / 2);

        long CostAmong(int groups)
        {
            while (created < groups)
            {
                Create();
            }

            return Allocated(() => Tell(new GroupCall.Delete(Create(), default)));
        }

        GroupId Create()
        {
            var group = new GroupId(TopicId.OfPublic(new($"topic-{created++}")), "g");
            Tell(new GroupCall.Reset(group, default, MessageFrontier.Empty));
            return group;
        }

        void Tell(Signal signal)
        {
            machine.Handle(signal, new(TimeSpan.FromSeconds(1), 1_000_000), outbox);
            outbox.Drain();
        }
    }

    [Fact]
    public void The_position_of_a_reader_is_found_without_visiting_the_other_readers()
    {
        var watch = new ReaderWatch(new(), TimeProvider.System);
        var topics = Enumerable.Range(0, Many).Select(i => new TopicName($"topic-{i}")).ToList();
        var readers = topics.ConvertAll(_ => new ReaderProgress(ReaderKind.SideEffects, "same"));
        for (var i = 0; i < Many; i++)
        {
            watch.Add(readers[i], TopicRef.Public(topics[i]), new(i + 1, 0));
        }

        Assert.Equal(Enumerable.Range(1, Many).Select(i => (long)i), topics.Select(PositionIn));
        Assert.InRange(Allocated(() => topics.ForEach(topic => PositionIn(topic))), 0, 100 * Many);
        readers.ForEach(reader => reader.Dispose());
        Assert.Equal(0, PositionIn(topics[0]));

        long PositionIn(TopicName topic) => watch.PositionOf(ReaderKind.SideEffects, topic, "same");
    }

    /// <summary>The leave is refused after the search, which thus stays on this thread.</summary>
    [Fact]
    public async Task Leaving_a_topic_finds_its_companions_without_visiting_the_other_topics()
    {
        await using var node = await StartAsync(new() { Topics = [new TopicName("configured")] });

        var few = await CostAmongAsync(Few);
        Assert.InRange(await CostAmongAsync(Many), 1, few * 3 / 2);

        async Task<long> CostAmongAsync(int topics)
        {
            for (var i = 0; i < topics; i++)
            {
                await node.JoinPublicAsync(new($"topic-{i}"));
            }

            return Allocated(() => Assert.True(node.LeaveTopicAsync("configured").IsFaulted));
        }
    }

    [Fact]
    public async Task A_hub_finds_its_common_and_values_topics_without_visiting_those_of_sites()
    {
        await using var hub = await StartAsync(GossipOptions.Hub);
        var keys = Enumerable.Range(0, 10 * Few).Select(_ => P256Signer.Generate()).ToList();

        var few = await CostAmongAsync(Few);
        Assert.InRange(await CostAmongAsync(10 * Few), 1, few * 3 / 2);

        async Task<long> CostAmongAsync(int sites)
        {
            await hub.Fleet.AddAsync(Enumerable.Range(0, sites)
                .Select(i => new FleetSite($"shop-{i}", [$"{keys[i].Self}"])));
            return Allocated(
                () => Assert.Single(hub.HubTopics.Common.Concat(hub.HubTopics.Values)));
        }
    }

    /// <summary>The call is refused after the check, which thus stays on this thread.</summary>
    [Fact]
    public async Task Checking_a_new_site_does_not_list_the_nodes_of_the_other_sites()
    {
        await using var hub = await StartAsync(GossipOptions.Hub);
        var sites = Enumerable.Range(0, 10 * Few)
            .Select(i => new FleetSite($"shop-{i}", [$"{P256Signer.Generate().Self}"])).ToArray();

        var few = await CostAmongAsync(Few);
        Assert.InRange(await CostAmongAsync(10 * Few) - few, -few, 100 * 9 * Few);

        async Task<long> CostAmongAsync(int count)
        {
            await hub.Fleet.AddAsync(sites[..count]);
            return Allocated(
                () => Assert.True(hub.Fleet.AddAsync("new", sites[0].Nodes).IsFaulted));
        }
    }

    private static Task<GossipNode> StartAsync(GossipOptions options) => GossipNode.StartAsync(
        options with { Listen = null, Cluster = false, AllowInMemory = true },
        NullLoggerFactory.Instance, TimeProvider.System);

    /// <summary>Counts a second call, because the first also initializes things.</summary>
    private static long Allocated(Action action)
    {
        action();
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
