using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class SharedSubscriptionTests
{
    private const string Filter = "$share/workers/jobs/+";

    private static readonly ConsumerGroupOptions Fetching =
        new() { JoinTimeout = TimeSpan.Zero, AckTimeout = Timeout.InfiniteTimeSpan };

    [Fact]
    public async Task Members_at_two_nodes_divide_the_messages_from_the_present_on()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PublishAsync(0, "jobs/a", "too early");
        await brokers.Cluster.WaitForConvergenceAsync();
        var got = new ConcurrentBag<(int Node, string Text)>();
        _ = CollectAsync(0, await brokers.SubscriberAsync(0, "a", Filter));
        _ = CollectAsync(1, await brokers.SubscriberAsync(1, "b", Filter));
        await Brokers.UntilAsync(() => brokers.Cluster.Nodes.All(node =>
            node.Node.Groups.List() is [{ Workers: [{ Buckets: > 0 } a, { Buckets: > 0 } b] }]
            && a.Buckets + b.Buckets == 64));
        var texts = Enumerable.Range(1000, 500).Select(n => $"{n}").ToList();

        await brokers.PublishAsync(0, "other", "not wanted");
        await (await brokers.ConnectAsync(0, "p")).PublishAllAsync("jobs/a", texts);

        var group = brokers.Cluster[0].Node.Groups.List()[0];
        await brokers.Cluster.WaitForGroupAsync("mqtt", group.Name);
        Assert.Equal(texts, got.Select(item => item.Text).Order());
        Assert.Equal(2, got.DistinctBy(item => item.Node).Count());

        async Task CollectAsync(int node, RawClient member)
        {
            while (await member.ReadAsync() is MqttPublishPacket job)
            {
                got.Add((node, RawClient.TextOf(job)));
                var id = job.PacketIdentifier;
                await member.SendAsync(new MqttPubAckPacket { PacketIdentifier = id });
            }
        }
    }

    [Fact]
    public async Task The_message_of_a_stalled_member_goes_to_another()
    {
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { SharedAckTimeout = TimeSpan.FromSeconds(1) });
        var stalled = await brokers.SubscriberAsync(0, "stalled", Filter);
        await brokers.PublishAsync(0, "jobs/a", "job");
        await stalled.ExpectAsync<MqttPublishPacket>();

        var other = await brokers.SubscriberAsync(0, "other", Filter);

        await stalled.ExpectDisconnectAsync(0x97);
        await other.ExpectTextsAsync("job");
    }

    [Fact]
    public async Task A_group_is_kept_while_the_sessions_of_a_returned_peer_may_still_arrive()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var node = brokers.Cluster[0].Node;
        await (await brokers.SubscriberAsync(0, "sleeper", Filter)).DisconnectAsync();
        await Brokers.UntilAsync(() => node.Groups.List() is [{ Workers: [] }]);
        var time = TimeProvider.System;
        var context =
            new ListenerContext(node, Brokers.Defaults, time, new(NullLogger.Instance, time));
        var peers = new PeerWatch(context, brokers[0].Parts.Steps);
        var shared = new SharedSubscriptions(
            context, brokers[0].Parts.StartJob, "mqtt", peers, new(context, "mqtt.clients"));
        await Brokers.UntilAsync(peers.MayDeleteUnused);

        peers.NoteDoubt();
        await shared.DeleteUnusedAsync([], default);
        await shared.DeleteUnusedAsync([], default);

        Assert.Single(node.Groups.List());
    }

    [Fact]
    public async Task A_session_that_outlasts_its_group_gets_the_messages_since_it_subscribed()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var groups = brokers.Cluster[0].Node.Groups;
        await brokers.PublishAsync(0, "jobs/a", "before");
        await (await brokers.SubscriberAsync(0, "sleeper", Filter)).DisconnectAsync();
        await Brokers.UntilAsync(() => groups.List() is [{ Workers: [] }]);
        await groups.DeleteAsync("mqtt", SharedSubscriptions.GroupOf(Filter));
        await brokers.PublishAsync(0, "jobs/a", "job");

        var resumed = await brokers.ConnectAsync(0, "sleeper");

        await resumed.ExpectTextsAsync("job");
    }

    [Fact]
    public async Task A_group_lasts_as_long_as_a_session_has_its_subscription()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var groups = brokers.Cluster[0].Node.Groups;
        await (await brokers.SubscriberAsync(0, "sleeper", Filter)).DisconnectAsync();
        await brokers.PublishAsync(0, "jobs/a", "kept");
        var visitor = await brokers.SubscriberAsync(0, "visitor", "$share/brief/x");
        await brokers.PublishAsync(0, "x", "started");
        await visitor.ExpectTextsAsync("started");
        Assert.Equal(2, groups.List().Count);

        await brokers.ConnectAsync(0, "visitor", connect => connect.CleanSession = true);

        await Brokers.UntilAsync(() => groups.List().Count == 1);
        await (await brokers.ConnectAsync(0, "sleeper")).ExpectTextsAsync("kept");
    }

    [Fact]
    public async Task A_new_group_takes_over_what_waits_in_the_group_of_the_previous_release()
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { MaxSharedSubscriptions = 2 });
        var node = brokers.Cluster[0].Node;
        var (keyed, current) = (SharedGroup.Of(Filter).KeyedName, SharedGroup.Of(Filter).Name);
        await (await brokers.SubscriberAsync(0, "member", Filter)).DisconnectAsync();
        await Brokers.UntilAsync(() => node.Groups.Find("mqtt", current) is { Workers: [] });
        await node.Groups.DeleteAsync("mqtt", current);
        var previous = await node.Groups.JoinAsync("mqtt", keyed, Fetching);
        await brokers.PublishAsync(0, "jobs/a", "done");
        await previous.AcknowledgeAsync([(await FetchAsync(previous, 1))[0].Token]);
        await brokers.Cluster.WaitForGroupAsync("mqtt", keyed);
        await brokers.PublishAsync(0, "jobs/b", "waiting");
        await brokers.PublishAsync(0, "jobs/a", "overtook");
        var fetched = await FetchAsync(previous, 2);
        var byName = fetched.ToLookup(job => MqttNames.Of(job.Message), job => job.Token);
        await previous.AcknowledgeAsync([.. byName["jobs/a"]]);
        await Brokers.UntilAsync(async () =>
            await node.Groups.FindAsync("mqtt", keyed) is { Backlog.Messages: 1 });
        await previous.ReleaseAsync([.. byName["jobs/b"]]);
        await previous.DisposeAsync();
        await Brokers.UntilAsync(() => node.Groups.Find("mqtt", keyed) is { Workers: [] });

        var member = await brokers.ConnectAsync(0, "member");

        MqttPublishPacket[] got = [await member.ReceiveAsync(), await member.ReceiveAsync()];
        Assert.Equal(["overtook", "waiting"], got.Select(RawClient.TextOf).Order());
        await brokers.Cluster.WaitForGroupAsync("mqtt", current);
        await brokers.SubscriberAsync(0, "second", "$share/second/x");

        await DeleteUnusedAsync(await CreateCleanerAsync(brokers));
        Assert.Null(node.Groups.Find("mqtt", keyed));
    }

    [Fact]
    public async Task The_group_of_the_previous_release_is_kept_for_a_session_that_sleeps()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers[0].DisposeAsync();
        var node = brokers.Cluster[0].Node;
        await node.Groups.ResetAsync("mqtt", SharedGroup.Of(Filter).KeyedName, StartAt.Now);

        await DeleteUnusedAsync(await CreateCleanerAsync(brokers));

        Assert.Single(node.Groups.List());
    }

    [Fact]
    public async Task The_backlog_of_a_shared_group_is_counted_without_keys()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await brokers[0].DisposeAsync();
        var node = brokers.Cluster[0].Node;
        var group = SharedGroup.Of(Filter).Name;
        await node.PublishManyAsync(
            "mqtt", Enumerable.Repeat("job", 40), MqttNames.ToPublishOptions("jobs/a"));
        await using var worker = await node.Groups.JoinAsync("mqtt", group, Fetching);
        var fetched = await FetchAsync(worker, 40);

        // The last message is also the last of its bucket, so it holds up no other.
        var tokens = fetched.OrderBy(job => job.Message.Position.Index).Select(job => job.Token);
        await worker.AcknowledgeAsync([.. tokens.SkipLast(1)]);

        await Brokers.UntilAsync(async () =>
            await node.Groups.FindAsync("mqtt", group) is { Backlog.Messages: 1 });
        await worker.AcknowledgeAsync([tokens.Last()]);
    }

    private static async Task<List<FetchedMessage>> FetchAsync(
        ConsumerGroupWorker worker, int count)
    {
        List<FetchedMessage> fetched = [];
        while (fetched.Count < count)
        {
            var page = await worker.FetchAsync(count, Brokers.Patience);
            Assert.NotEmpty(page);
            fetched.AddRange(page);
        }

        return fetched;
    }

    private static async Task<SharedSubscriptions> CreateCleanerAsync(Brokers brokers)
    {
        var (node, steps) = (brokers.Cluster[0].Node, brokers[0].Parts.Steps);
        await Brokers.UntilAsync(steps.AreAllowedByClock);
        var time = TimeProvider.System;
        var context =
            new ListenerContext(node, Brokers.Defaults, time, new(NullLogger.Instance, time));
        var relay = new SharedRelay(context, "mqtt.clients");
        return new(context, brokers[0].Parts.StartJob, "mqtt", new(context, steps), relay);
    }

    /// <summary>A group is deleted at the second pass that finds it unused.</summary>
    private static async Task DeleteUnusedAsync(SharedSubscriptions shared)
    {
        await shared.DeleteUnusedAsync([Filter], default);
        await shared.DeleteUnusedAsync([Filter], default);
    }
}
