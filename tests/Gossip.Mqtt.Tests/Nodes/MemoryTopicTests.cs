using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>Messages with QoS 0 that go through a memory topic.</summary>
[Row("G38")]
[Slow]
public sealed class MemoryTopicTests
{
    private const string Memory = "memory:mqtt";

    private static readonly MqttOptions All = Brokers.Defaults with { MemoryFilters = ["#"] };

    [Fact]
    public async Task Only_matching_unretained_messages_with_QoS_0_go_through_memory()
    {
        await using var brokers = await StartAsync(All with { MemoryFilters = ["fast/#"] });
        var subscriber = await brokers.SubscriberAsync(1, "s", "#");
        var publisher = await brokers.ConnectAsync(0, "p");
        var retained = Qos0("fast/a", "retained");
        retained.Retain = true;

        await publisher.SendAsync(
            Qos0("fast/a", "memory"), Qos0("slow/a", "other name"), retained,
            RawClient.Publish("fast/a", "qos 1"));

        string[] durable = ["other name", "retained", "qos 1"];
        var received = await ReceiveAsync(subscriber, 4);
        Assert.Equal(durable, received.Where(text => text != "memory"));
        Assert.Equal(durable, await ReadAllAsync(brokers, "mqtt"));
        Assert.Equal(["memory"], await ReadAllAsync(brokers, Memory));
    }

    [Fact]
    public async Task A_flow_stores_nothing_for_persistent_sessions()
    {
        // Heartbeats, and the handover after a pause, are written whether or not messages flow.
        var options = All with { NodeTimeout = TimeSpan.FromHours(1), FindLastPause = () => null };
        await using var brokers = await StartAsync(options);
        RawClient[] subscribers =
        [
            await brokers.SubscriberAsync(0, "near", "a"),
            await brokers.SubscriberAsync(1, "far", "a"),
            await brokers.SubscriberAsync(1, "shared", "$share/team/a"),
        ];
        var publisher = await brokers.ConnectAsync(0, "p");
        await SaveWhatIsDueAsync();
        var before = await CountDurableAsync();
        var texts = Enumerable.Range(0, 200).Select(i => $"{i}").ToArray();

        await publisher.SendAsync(texts.Select(text => Qos0("a", text)));

        await subscribers[0].ExpectTextsAsync(texts);
        await subscribers[1].ExpectTextsAsync(texts);
        Assert.Equal(texts.Order(), (await ReceiveAsync(subscribers[2], texts.Length)).Order());
        await SaveWhatIsDueAsync();
        Assert.Equal(before, await CountDurableAsync());
        Assert.All(
            brokers[1].Parts.Clients.ListSessions(),
            session => Assert.Equal(0, session.State.Acknowledged));

        async Task SaveWhatIsDueAsync()
        {
            await brokers[0].Parts.SaveDetailsAsync(default);
            await brokers[1].Parts.SaveDetailsAsync(default);
            await brokers.Cluster.WaitForConvergenceAsync();
        }

        async Task<long> CountDurableAsync() => (await brokers.Cluster[1].Node.TopicsAsync())
            .Where(topic => topic.Name.Value is "mqtt" or "mqtt.clients")
            .Sum(topic => topic.Position);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public async Task Only_a_node_without_peers_omits_heartbeats_between_durable_messages(
        int nodes, int idleWrites)
    {
        var options = All with { NodeTimeout = TimeSpan.FromHours(1) };
        await using var brokers = await Brokers.StartAsync(nodes, options);
        var client = await brokers.SubscriberAsync(0, "s", "a");
        await Brokers.UntilAsync(async () => await CountHeartbeatAsync() > 0);

        await client.SendAsync(Qos0("a", "memory"));
        await client.ExpectTextsAsync("memory");
        Assert.Equal(idleWrites, await CountHeartbeatAsync());

        await client.PublishAsync("b", "durable");
        await Brokers.UntilAsync(async () => await CountHeartbeatAsync() > 0);

        async Task<int> CountHeartbeatAsync()
        {
            var parts = brokers[0].Parts;
            var record = parts.Clients.ListSessions().Single().Record;
            var before = await parts.Records.FindLastSignAsync(record, default);
            await parts.SendHeartbeatAsync(default);
            return before == await parts.Records.FindLastSignAsync(record, default) ? 0 : 1;
        }
    }

    [Fact]
    public async Task Properties_expiry_and_no_local_apply()
    {
        await using var brokers = await StartAsync(All);
        var subscriber = await brokers.SubscriberAsync(1, "s", "a");
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            SubscriptionIdentifier = 7,
            TopicFilters = [new() { Topic = "a", NoLocal = true }],
        });
        await publisher.ExpectAsync<MqttSubAckPacket>();
        var packet = Qos0("a", "question");
        packet.ResponseTopic = "answers";
        packet.CorrelationData = [1, 2];
        packet.MessageExpiryInterval = 600;

        await publisher.SendAsync(packet);
        var question = await subscriber.ReceiveAsync();
        await subscriber.SendAsync(Qos0("a", "answer"));
        var answer = await publisher.ReceiveAsync();

        Assert.Equal("answers", question.ResponseTopic);
        Assert.Equal([1, 2], question.CorrelationData);
        Assert.InRange(question.MessageExpiryInterval, 500u, 602u);
        Assert.Equal("answer", RawClient.TextOf(answer));
        Assert.Equal([7u], answer.SubscriptionIdentifiers);
    }

    [Fact]
    public async Task The_rights_of_publishers_and_subscribers_apply()
    {
        await using var brokers = await StartAsync(All with
        {
            Authenticate = (_, _) => new(new MqttAccess("device")
            {
                Publish = new() { Allow = ["#"], Deny = ["a/unwritable"] },
                Subscribe = new() { Allow = ["#"], Deny = ["a/unreadable"] },
            }),
        });
        var subscriber = await brokers.SubscriberAsync(1, "s", "a/#");
        var publisher = await brokers.ConnectAsync(0, "p");

        await publisher.SendAsync(
            Qos0("a/unwritable", "1"), Qos0("a/unreadable", "2"), Qos0("a/open", "3"));

        await subscriber.ExpectTextsAsync("3");
        Assert.Equal(["2", "3"], await ReadAllAsync(brokers, Memory));
    }

    [Fact]
    public async Task An_application_reaches_devices_with_QoS_0_at_a_listener_without_filters()
    {
        await using var brokers = await StartAsync(Brokers.Defaults with { MemoryTopic = Memory });
        var device = await brokers.SubscriberAsync(1, "device", "commands/#");

        await brokers.Cluster[0].Node.PublishAsync(
            Memory, "stop", MqttNames.ToPublishOptions("commands/pump"));

        var command = await device.ReceiveAsync();
        Assert.Equal(("commands/pump", 0), (command.Topic, (int)command.QualityOfServiceLevel));
    }

    [Fact]
    public async Task A_shared_subscription_gives_each_message_to_one_member()
    {
        await using var brokers = await StartAsync(All);
        _ = await brokers.SubscriberAsync(0, "first", "$share/team/a");
        _ = await brokers.SubscriberAsync(1, "second", "$share/team/a");
        var groups = brokers.Cluster[0].Node.Groups;
        var group = Delivery.SharedSubscriptions.GroupOf("$share/team/a");
        await Brokers.UntilAsync(() => groups.Find(Memory, group) is { Workers.Count: 2 });
        var publisher = await brokers.ConnectAsync(0, "p");

        await publisher.SendAsync(Enumerable.Range(0, 100).Select(i => Qos0("a", $"{i}")));

        await Brokers.UntilAsync(() => CountSent() >= 100);
        await groups.WaitUntilIdleAsync(Memory, group);
        Assert.Equal(100, CountSent());

        long CountSent() => brokers[0].Status().MessagesSent + brokers[1].Status().MessagesSent;
    }

    [Theory]
    [InlineData("a")]
    [InlineData("$share/team/a")]
    public async Task Nothing_waits_for_an_absent_session(string filter)
    {
        await using var brokers = await StartAsync(All);
        var witness = await brokers.SubscriberAsync(1, "witness", "a");
        await (await brokers.SubscriberAsync(1, "s", filter)).DisconnectAsync();
        await brokers[1].Parts.Shared.WaitForEndingsAsync();
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(Qos0("a", "missed"));
        await witness.ExpectTextsAsync("missed");

        var returned = await brokers.ConnectAsync(1, "s");
        await publisher.SendAsync(Qos0("a", "live"));

        await returned.ExpectTextsAsync("live");
    }

    [Fact]
    public async Task A_node_that_joins_a_group_with_workers_skips_its_backlog()
    {
        await using var brokers = await StartAsync(All);
        var witness = await brokers.SubscriberAsync(1, "witness", "a");
        var groups = brokers.Cluster[1].Node.Groups;
        var group = Delivery.SharedSubscriptions.GroupOf("$share/team/a");
        var idle = await brokers.Cluster[0].Node.Groups.JoinAsync(Memory, group);
        await Brokers.UntilAsync(() => groups.Find(Memory, group) is { Workers.Count: 1 });
        var publisher = await brokers.ConnectAsync(0, "p");
        await publisher.SendAsync(Qos0("a", "missed"));
        await witness.ExpectTextsAsync("missed");

        var member = await brokers.SubscriberAsync(1, "s", "$share/team/a");
        await idle.DisposeAsync();
        await groups.WaitUntilIdleAsync(Memory, group);
        await publisher.SendAsync(Qos0("a", "live"));

        await member.ExpectTextsAsync("live");
    }

    [Fact]
    public async Task A_failed_join_in_memory_is_reported_and_repeated_while_the_rest_works()
    {
        await using var brokers = await Brokers.StartAsync(1, All);
        var group = Delivery.SharedSubscriptions.GroupOf("$share/team/a");
        var obstacle = await brokers.Cluster[0].Node.Groups.JoinAsync(Memory, group);

        var member = await brokers.SubscriberAsync(0, "s", "$share/team/a");
        await brokers.PublishAsync(0, "a", "durable");

        await member.ExpectTextsAsync("durable");
        await Brokers.UntilAsync(() => brokers[0].Parts.Jobs.FindFailures().Any(
            failure => failure.Error is GossipException { Code: GossipErrorCodes.GroupJoined }));
        await obstacle.DisposeAsync();
        var publisher = await brokers.ConnectAsync(0, "p");
        await Brokers.UntilAsync(async () =>
        {
            await publisher.SendAsync(Qos0("a", "memory"));
            return brokers[0].Status().MessagesSent > 1;
        });
    }

    [Fact]
    public async Task A_client_gets_no_late_message_from_before_its_connection()
    {
        await using var brokers = await StartAsync(All);
        var witness = await brokers.SubscriberAsync(1, "witness", "a");
        await (await brokers.SubscriberAsync(1, "s", "a")).DisconnectAsync();
        var publisher = await brokers.ConnectAsync(0, "p");
        await brokers.PartitionAsync();
        await publisher.SendAsync(Qos0("a", "late"));
        await Brokers.UntilAsync(async () => await ReadAllAsync(brokers, Memory, 0) is ["late"]);
        await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System);
        var returned = await brokers.ConnectAsync(1, "s");

        await brokers.HealAsync();
        await witness.ExpectTextsAsync("late");
        await publisher.SendAsync(Qos0("a", "live"));

        await returned.ExpectTextsAsync("live");
    }

    [Fact]
    public void A_full_queue_drops_further_messages()
    {
        var session = new Session(new(new("", "s"), []), default!, TopicPlace.Beginning);
        var content = new Publication("a", new byte[1], new Dictionary<string, string>());

        var outcomes = Enumerable.Range(0, MessageQueue.CountMax + 1)
            .Select(_ => session.OfferFromMemory(PlacedMessage.OfMemory(content, null))).ToArray();

        Assert.Equal(SessionFeed.Outcome.Overflow, outcomes[^1]);
        Assert.Equal(MessageQueue.CountMax, session.Backlog.Count());
    }

    [Fact]
    public async Task Both_listeners_warn_if_only_one_has_the_memory_topic()
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(2, logs: logs);
        Assert.Null(brokers.Cluster[0].Node.Find(new TopicName(Memory)));
        await brokers[0].DisposeAsync();

        await brokers.StartListenerAsync(0, All);

        await Brokers.UntilAsync(() => logs.With($"listener is {Memory}, but").Length == 1
            && logs.With("listener is none, but").Length == 1);
    }

    [Fact]
    public async Task An_owned_memory_topic_is_used_only_while_it_admits_nobody_else()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (node, other) = (brokers.Cluster[0].Node, brokers.Cluster[1].Node);
        var durable = (await node.Policies.CreateAsync("plant", new())).Name;
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0, All with { Topic = durable.Value });
        var client = await brokers.SubscriberAsync(0, "c", "a");
        var memory = new TopicName($"memory:{durable}");

        await ExpectRouteAsync(durable, "before it exists");
        await node.Policies.CreateAsync(memory.Label, new());
        await ExpectRouteAsync(memory, "with the same owner");
        await node.Policies.InviteAsync(memory, other.Did, new());
        await ExpectRouteAsync(durable, "with a further member");
        await node.Policies.InviteAsync(durable, other.Did, new());
        await ExpectRouteAsync(memory, "with the same members");
        await node.Policies.RevokeAsync(durable, other.Did);
        await ExpectRouteAsync(durable, "after a revocation");

        await node.PublishAsync(memory.Value, "ignored", MqttNames.ToPublishOptions("a"));
        await ExpectRouteAsync(durable, "after an ignored message");
        Assert.Contains(brokers[0].Status().Problems, text => text.Contains($"{other.Did}"));

        Task ExpectRouteAsync(TopicName topic, string text) => Brokers.UntilAsync(
            async () =>
            {
                var expected = topic == memory;
                if (brokers[0].Parts.Memory!.IsUsable != expected)
                {
                    return false;
                }

                await client.SendAsync(Qos0("a", text));
                await client.ExpectTextsAsync(text);
                return (await ReadAllAsync(brokers, topic.Value, node: 0)).Contains(text);
            },
            text);
    }

    [Fact]
    public async Task A_reader_of_the_durable_topic_may_not_write_to_the_memory_topic()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (node, other) = (brokers.Cluster[0].Node, brokers.Cluster[1].Node);
        var durable = (await node.Policies.CreateAsync("plant", new())).Name;
        var memory = (await node.Policies.CreateAsync("memory:plant", new())).Name;

        await node.Policies.InviteAsync(durable, other.Did, new() { Writes = false });
        await node.Policies.InviteAsync(memory, other.Did, new());

        await Brokers.UntilAsync(() =>
            NodePeers.FindWiderAccess(node, memory.Value, durable.Value)
                ?.Contains($"{other.Did}") == true
            && NodePeers.FindWiderAccess(node, durable.Value, memory.Value) is null);
    }

    [Fact]
    public async Task A_public_memory_topic_cannot_accompany_an_owned_or_narrower_topic()
    {
        await using var cluster = await TestKit.TestCluster.StartAsync(1, null, new()
        {
            ConfigureNode = (_, node) => node with
            {
                MembersOnly = true,
                Region = "north",
                TopicScopes = [new("mqtt", TopicScope.Region)],
            },
        });
        var node = cluster[0].Node;
        var owned = (await node.Policies.CreateAsync("plant", new())).Name.Value;

        var narrower = await Assert.ThrowsAsync<GossipException>(
            () => MqttListener.StartAsync(node, All));
        var unowned = await Assert.ThrowsAsync<GossipException>(
            () => MqttListener.StartAsync(node, All with { Topic = owned, MemoryTopic = Memory }));

        Assert.Contains("has the scope region", narrower.Message);
        Assert.Contains("has an owner", unowned.Message);
        Assert.Null(node.Find(new TopicName(Memory)));
    }

    [Fact]
    public void Invalid_options_are_refused()
    {
        MqttOptions[] invalid =
        [
            new() { Topic = Memory },
            new() { ClientsTopic = "memory:clients" },
            new() { MemoryTopic = "fast" },
            new() { MemoryFilters = ["a/#/b"] },
            new() { MemoryFilters = ["$share/team/a"] },
        ];

        Assert.All(invalid, options => Assert.Single(options.Validate()));
    }

    private static MqttPublishPacket Qos0(string name, string text) =>
        RawClient.Publish(name, text, qos: 0);

    private static async Task<Brokers> StartAsync(MqttOptions options)
    {
        var brokers = await Brokers.StartAsync(2, options);
        await Brokers.UntilAsync(
            () => brokers.Cluster.Nodes.All(node => node.Node.ConnectedPeersOf(Memory).Count > 0));
        return brokers;
    }

    private static async Task<List<string>> ReceiveAsync(RawClient client, int count)
    {
        List<string> texts = [];
        while (texts.Count < count)
        {
            texts.Add(RawClient.TextOf(await client.ReceiveAsync()));
        }

        return texts;
    }

    private static async Task<List<string>> ReadAllAsync(
        Brokers brokers, string topic, int node = 1) => await brokers.Cluster[node].Node
        .SubscribeAsync<string>(topic, new() { Start = StartAt.Beginning, StopAtEnd = true })
        .Select(message => message.Value).ToListAsync();
}
