using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Transport;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Kit;

[Row("G45")]
[Slow]
public sealed class IdleTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly ConsumerGroupOptions AtOnce = new() { JoinTimeout = TimeSpan.Zero };

    private int _handled;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_node_is_not_idle_before_it_has_caught_up(bool namesGroup)
    {
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network, onDisk: false);
        var member = LeaveTopicInSqliteTests.Member(cluster);
        var service = await cluster.StartAsync("service", member);
        await service.PublishManyAsync("news", Enumerable.Repeat("sale", 27));
        network.Cut("service", "job");
        var job = await cluster.StartAsync(
            "job", o => member(o) with { Times = o.Times with { CatchUpTimeout = Patience } },
            service);
        await job.Groups.JoinAsync<string>("news", "report", CountAsync, AtOnce);

        var idle = namesGroup
            ? job.Groups.WaitUntilIdleAsync("news", "report")
            : job.WaitUntilIdleAsync(Patience);
        await AssertTimesOutAsync(job, "still catching up on topic 'news'");
        Assert.False(idle.IsCompleted);
        network.Heal("service", "job");

        await idle.WaitAsync(Patience);
        Assert.Equal(27, _handled);
    }

    [Fact]
    public async Task One_node_waits_for_a_chain_of_handlers_on_all_nodes()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        cluster.Timeout = Patience;
        foreach (var node in cluster.Nodes)
        {
            foreach (var (from, to) in new[] { ("ping", "pong"), ("pong", "ping") })
            {
                await node.JoinGroupAsync<string>(from, "relay", (message, stop) =>
                    message.Value is [_, .. var rest]
                        ? node.PublishAsync(to, rest, null, stop)
                        : CountAsync(message, stop));
            }
        }

        for (var round = 1; round <= 4; round++)
        {
            await cluster[1].PublishAsync("ping", "12345");
            await (round % 2 == 1
                ? cluster.WaitUntilIdleAsync()
                : cluster[0].Node.WaitUntilIdleAsync(Patience));
            Assert.Equal(round, _handled);
        }
    }

    [Fact]
    public async Task A_pattern_counts_in_a_new_topic_before_its_worker_has_started()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var node = cluster[0].Node;
        await node.Groups.JoinAsync<string>($"orders/*@{node.Did}", "mail", CountAsync, AtOnce);

        for (var round = 1; round <= 20; round++)
        {
            var topic = await node.Policies.CreateAsync($"orders/{round}", new());
            Assert.Contains(node.Groups.ListActive(), group => group.Topic == topic.Id);
            await node.PublishAsync(topic.Name.Value, "tea");
            await node.WaitUntilIdleAsync(Patience);
            Assert.Equal(round, _handled);
        }
    }

    [Fact]
    public async Task A_timeout_names_the_group_that_is_busy()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var release = new TaskCompletionSource();
        await cluster.JoinGroupAsync<string>("orders", "mail", (_, _) => release.Task);
        await cluster[0].PublishAsync("orders", "tea");

        await AssertTimesOutAsync(cluster[0].Node, "group 'mail' of topic 'orders' has a lag of 1");

        release.SetResult();
        await cluster[0].Node.WaitUntilIdleAsync(Patience);
    }

    [Fact]
    public async Task A_timeout_names_the_error_of_a_handler()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster.JoinGroupAsync<string>(
            "orders", "mail", (_, _) => throw new IOException("The mailbox is full."));
        await cluster[0].PublishAsync("orders", "tea");

        await AssertTimesOutAsync(cluster[0].Node, "The mailbox is full.");
    }

    [Fact]
    public async Task An_advance_ends_delays_and_lifetimes_without_a_doubt_about_the_clock()
    {
        using var logs = new LoggedWarnings();
        var often = new GossipRetentionOptions { SweepInterval = TimeSpan.FromMilliseconds(100) };
        await using var cluster = await TestCluster.StartAsync(2, options: new()
        {
            LoggerFactory = logs,
            ConfigureNode = (_, node) => node with { Retention = often },
        });
        var (month, hour) = (TimeSpan.FromDays(30), TimeSpan.FromHours(1));
        cluster.Timeout = Patience;
        await cluster.JoinGroupAsync<string>("reminders", "mail", CountAsync);
        var offers = await cluster[0].Node.OpenLatestAsync<string>("offers");
        await offers.PutAsync("tea", "cheap", new() { TimeToLive = hour });

        for (var round = 0; round < 2; round++)
        {
            await cluster[0].PublishAsync("reminders", "pay", new() { Delay = month });
            cluster.Clock.Advance(month - hour);
            await cluster.WaitUntilIdleAsync();
            Assert.Equal(round, _handled);

            cluster.Clock.Advance(hour);
            await cluster.WaitForGroupAsync("reminders", "mail");
            Assert.Equal(round + 1, _handled);
            await cluster[1].StopAsync();
            await cluster[1].StartAsync();
        }

        Assert.Null(await offers.GetAsync("tea"));
        Assert.DoesNotContain(cluster.Nodes, node => node.Node.Clock.IsInDoubt);
        Assert.Empty(logs.With("clock"));
    }

    [Fact]
    public async Task An_advance_ends_the_window_of_an_id_but_not_the_timeout_of_a_request()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var (node, once) = (cluster[0], new PublishOptions { MessageId = "1" });
        await node.StartResponderAsync<string, string>("echo", (m, _) => Task.FromResult(m.Value));
        await node.RequestAsync<string, string>("echo", "before");
        var first = await node.PublishAsync("orders", "tea", once);

        cluster.Clock.Advance(TimeSpan.FromDays(2));

        Assert.Equal("after", await node.RequestAsync<string, string>("echo", "after"));
        Assert.NotEqual(first.Id, (await node.PublishAsync("orders", "tea", once)).Id);
    }

    [Fact]
    public async Task A_node_under_Akka_Hosting_follows_the_clock()
    {
        var (clock, builder) = (new TestClock(), Host.CreateEmptyApplicationBuilder(new()));
        builder.Services.AddSingleton<TimeProvider>(clock).AddGossipNode().AddAkka(
            "shop",
            akka => akka.WithGossip(
                new GossipOptions { Listen = null, Cluster = false, AllowInMemory = true })
                .WithRecurringMessage("job", "@yearly", "news", at => $"{at.Day}"));
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();

        clock.Advance(TimeSpan.FromDays(366));
        await node.WaitUntilIdleAsync(Patience);

        Assert.Contains("1", await Cluster.ReadAllAsync(node));
        await host.StopAsync();
    }

    /// <summary>On a busy machine, the time can be over before the node has looked.</summary>
    private static Task AssertTimesOutAsync(GossipNode node, string cause) => Cluster.UntilAsync(
        async () => (await Assert.ThrowsAsync<TimeoutException>(
                () => node.WaitUntilIdleAsync(TimeSpan.FromSeconds(1))))
            .Message.Contains(cause, StringComparison.Ordinal),
        () => $"No timeout says: {cause}");

    private Task CountAsync(Message<string> message, CancellationToken stop)
    {
        Interlocked.Increment(ref _handled);
        return Task.CompletedTask;
    }
}
