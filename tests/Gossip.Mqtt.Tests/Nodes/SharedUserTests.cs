using System.Text;
using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Upkeep;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>One user must not spoil the shared subscriptions of another.</summary>
[Row("G37")]
[Slow]
public sealed class SharedUserTests : IAsyncLifetime
{
    private const string Backend = "$share/backend/orders/#";

    private static readonly string[] Orders = [.. Enumerable.Range(0, 20).Select(n => $"{n}")];

    private readonly AccessRig _files = new();
    private Brokers _brokers = null!;

    public async Task InitializeAsync() => _brokers = await Brokers.StartAsync(2, CreateOptions());

    public async Task DisposeAsync()
    {
        await _brokers.DisposeAsync();
        await _files.DisposeAsync();
    }

    [Fact]
    public async Task A_user_at_its_limit_leaves_room_for_others_at_every_node()
    {
        var low = await ConnectAsync(0, "low");
        Assert.Equal(1, await low.SubscribeAsync("$share/g0/orders/low"));
        Assert.Equal(1, await low.SubscribeAsync("$share/g1/orders/low"));
        Assert.Equal(0x97, await low.SubscribeAsync("$share/g2/orders/low"));
        await low.DisconnectAsync();
        var other = _brokers[1].Parts;
        await Brokers.UntilAsync(() => other.Shared.ListGroups().Count == 2
            && other.Directory.ListSharedFilters().Count() == 2);

        var again = await ConnectAsync(1, "low", "another");
        var admin = await ConnectAsync(1, "admin");

        Assert.Equal(0x97, await again.SubscribeAsync("$share/g2/orders/low"));
        Assert.Equal(1, await again.SubscribeAsync("$share/g0/orders/low"));
        Assert.Equal(1, await admin.SubscribeAsync(Backend));
        Assert.Equal(0x97, await admin.SubscribeAsync("$share/more/orders/#"));
    }

    [Fact]
    public async Task The_groups_of_a_second_user_replicate_beyond_the_default_limit()
    {
        await _brokers[0].DisposeAsync();
        await _brokers.StartListenerAsync(0, CreateOptions() with { MaxSharedSubscriptions = 64 });
        var low = await ConnectAsync(0, "low");
        var filters = Enumerable.Range(0, 70).Select(n => $"$share/g{n}/orders/low");
        await low.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [.. filters.Select(filter => new MqttTopicFilter { Topic = filter })],
        });
        await low.ExpectAsync<MqttSubAckPacket>();

        Assert.Equal(1, await (await ConnectAsync(0, "admin")).SubscribeAsync("$share/b/orders/#"));

        await Brokers.UntilAsync(() => _brokers[1].Parts.Shared.ListGroups().Count == 65);
    }

    [Fact]
    public async Task A_member_with_few_rights_at_another_node_destroys_no_message()
    {
        var admin = await ConnectAsync(0, "admin");
        var low = await ConnectAsync(1, "low");
        var publisher = await ConnectAsync(0, "admin", "publisher");
        await admin.SubscribeAsync(Backend);
        await low.SubscribeAsync(Backend);
        await Brokers.UntilAsync(() => _brokers.Cluster.Nodes.All(node =>
            node.Node.Groups.List() is [{ Workers: [{ Buckets: > 0 }, { Buckets: > 0 }] }]));
        var texts = Enumerable.Range(0, 100).Select(n => $"{n}").ToHashSet();

        // A message that no member may read must not hold up those behind it.
        await publisher.PublishAllAsync("orders/unread", texts);
        await publisher.PublishAllAsync("orders/new", texts);

        while (texts.Count > 0)
        {
            var message = await admin.ReceiveAsync();
            Assert.Equal("orders/new", message.Topic);
            texts.Remove(RawClient.TextOf(message));
        }

        await low.SendAsync(MqttPingReqPacket.Instance);
        await low.ExpectAsync<MqttPingRespPacket>();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3600)]
    public async Task No_message_is_lost_while_the_node_of_the_only_reader_is_silent(uint expiry)
    {
        await RestartAsync(CreateOptions() with { NodeTimeout = TimeSpan.FromSeconds(3) });
        var low = await ConnectAsync(0, "low");
        var admin = await ConnectAsync(1, "admin", expiry: expiry);
        await low.SubscribeAsync(Backend);
        await admin.SubscribeAsync(Backend);
        await _brokers.Cluster.WaitForConvergenceAsync();
        var (groups, directory) = (_brokers.Cluster[0].Node.Groups, _brokers[0].Parts.Directory);
        await Brokers.UntilAsync(
            () => groups.List() is [{ Workers: [{ Buckets: > 0 }, { Buckets: > 0 }] }]);
        await _brokers.PartitionAsync();
        await Brokers.UntilAsync(() => groups.List() is [{ Workers: [{ Buckets: 64 }] }]
            && directory.Find(new("admin", "id")) is not { IsOpen: true });

        await PublishPastAsync(low);
        await ExpectWaitAsync($"{_brokers.Cluster[1].Node.Did}", "gossip peers remove");

        // No client of the silent node can be allowed to read this name.
        await PublishAsync("orders/unread");
        await ExpectDroppedAsync();
        Assert.Equal(1, _brokers[0].Status().SharedMessagesDropped);
        await _brokers.HealAsync();

        await ExpectAllAsync(admin);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task No_message_is_lost_while_the_only_reader_has_left_its_session(
        int node, bool restarts)
    {
        var admin = await ConnectAsync(node, "admin");
        await admin.SubscribeAsync(Backend);
        var low = await ConnectAsync(0, "low");
        await low.SubscribeAsync(Backend);
        await admin.DisconnectAsync();
        await Brokers.UntilAsync(
            () => _brokers[0].Parts.Directory.Find(new("admin", "id")) is { IsOpen: false });

        await PublishPastAsync(low);
        await ExpectWaitAsync("admin/id", "delete-session");
        if (restarts)
        {
            await _brokers[0].DisposeAsync();
            await _brokers.StartListenerAsync(0);
            await ConnectAsync(0, "low");
        }

        await ExpectAllAsync(await ConnectAsync(node, "admin"));
    }

    [Fact]
    public async Task A_message_that_no_absent_member_is_owed_is_dropped_and_counted()
    {
        var admin = await ConnectAsync(1, "admin");
        await admin.SubscribeAsync(Backend);
        await (await ConnectAsync(0, "low")).SubscribeAsync(Backend);
        await admin.DisconnectAsync();
        await _brokers.Cluster.WaitForConvergenceAsync();
        var publisher = await ConnectAsync(0, "admin", "publisher");

        await publisher.SendAsync(RawClient.Publish("orders/new", "is not kept", qos: 0));
        await publisher.PublishAsync("orders/unread", "has no reader");

        await Brokers.UntilAsync(
            () => _brokers[0].Status().SharedMessagesDropped
                + _brokers[1].Status().SharedMessagesDropped >= 2);
    }

    [Theory]
    [InlineData(false, null, false)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    [InlineData(true, null, true)]
    public async Task Only_a_callback_or_a_token_can_bring_back_a_removed_user(
        bool hasCallback, bool? hasTokens, bool waits)
    {
        var options = CreateOptions() with
        {
            Authenticate = hasCallback ? (_, _) => new((MqttAccess?)null) : null,
            HasTokens = hasTokens is { } value ? () => value : null,
        };
        await RestartAsync(options);
        var admin = await ConnectAsync(0, "admin");
        await admin.SubscribeAsync(Backend);
        await admin.DisconnectAsync();
        var withoutAdmin = _files.Write("fewer", AccessRig.LineOf("low"));
        await RestartAsync(options with { PasswordFile = withoutAdmin });
        await (await ConnectAsync(0, "low")).SubscribeAsync(Backend);

        await PublishAsync("orders/new");

        await (waits ? ExpectWaitAsync("admin/id", "delete-session") : ExpectDroppedAsync());
        Assert.Equal(waits, _brokers[0].Parts.Access.CouldAnyoneRead("orders/unread"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_client_that_resumes_without_the_right_to_join_is_not_waited_for(int node)
    {
        var rights = MqttRights.All;
        var options = CreateOptions() with
        {
            Authenticate = (_, _) => new(new MqttAccess("token") { Subscribe = rights }),
        };
        await RestartAsync(options);
        var wide = await ConnectAsync(node, "token");
        await wide.SubscribeAsync(Backend);
        await wide.DisconnectAsync();
        await (await ConnectAsync(0, "low")).SubscribeAsync(Backend);
        await _brokers.Cluster.WaitForConvergenceAsync();

        // A new listener does not remember the worker that the other node had.
        await RestartAsync(options);
        rights = new() { Allow = ["orders/new"] };
        Assert.True((await ConnectAsync(node, "token")).ConnAck.IsSessionPresent);
        await ConnectAsync(0, "low");
        await PublishAsync("orders/new");

        await ExpectDroppedAsync();
    }

    [Fact]
    public async Task A_worker_that_has_lost_its_last_member_reports_no_wait()
    {
        var admin = await ConnectAsync(0, "admin");
        await admin.SubscribeAsync(Backend);
        await admin.DisconnectAsync();
        var parts = _brokers[0].Parts;
        await Brokers.UntilAsync(() => parts.Directory.IsLoaded
            && parts.Directory.Find(new("admin", "id")) is { IsOpen: false });
        var absent = new AbsentMembers(
            parts.Context, parts.Directory, parts.Clients, parts.Access, parts.Steps,
            new(parts.Context, _ => null));
        var relay = new SharedRelay(parts.Context, "mqtt.clients") { Absent = absent };
        var message = new Publication("orders/new", default, new Dictionary<string, string>());
        Assert.NotNull(absent.FindReader(Backend, message, _ => true));

        var isHandled =
            await relay.PassAsync("mqtt", Backend, "1", message, new(parts.Context), default);

        Assert.False(isHandled);
        Assert.Empty(parts.Context.Reports.ListSharedWaits());
    }

    [Theory]
    [InlineData("user a\ntopic read #\ntopic deny s/#\nuser b\ntopic write #", "s/1", false)]
    [InlineData("user a\ntopic read #\nuser b\nuser a\ntopic deny s/#", "s/1", false)]
    [InlineData("user a\ntopic deny s/#\nuser b\ntopic read s/+", "s/1", true)]
    [InlineData("topic s/1", "s/1", true)]
    [InlineData("pattern read #\npattern deny s/#", "s/1", false)]
    [InlineData("pattern read #\npattern deny s/%u", "s/1", true)]
    [InlineData("pattern read d/%u/#", "s/1", false)]
    [InlineData("pattern read d/%u/#", "d/1", true)]
    [InlineData("pattern read d/%c/in", "d/1/out", false)]
    [InlineData("pattern read d/%c/in", "d/1/2/in", true)]
    [InlineData("pattern read %c/#", "$d", true)]
    public void An_ACL_file_shows_whether_anyone_could_read_a_name(
        string lines, string name, bool expected)
    {
        var options = Brokers.Defaults with { AclFile = _files.Write("other", lines) };
        var access = new AccessControl(options, TimeProvider.System, _files.Logs);

        Assert.Equal(expected, access.CouldAnyoneRead(name));
    }

    [Fact]
    public async Task A_failed_offer_is_repeated_and_a_slow_member_gets_it_once()
    {
        var admin = await ConnectAsync(0, "admin", expiry: 0);
        await admin.SubscribeAsync(Backend);
        var workers = _brokers.Cluster[0].Node.Groups.List()[0].Workers;
        var relay = new SharedRelay(_brokers[1].Parts.Context, "mqtt.clients");
        using var impatient = new CancellationTokenSource();

        var abandoned = OfferUntilHandledAsync("1", impatient.Token);
        var first = await admin.ExpectAsync<MqttPublishPacket>();
        await impatient.CancelAsync();
        Assert.False(await abandoned);
        var later = Task.WhenAll(OfferUntilHandledAsync("1"), OfferUntilHandledAsync("2"));

        await admin.ExpectTextsAsync("2");
        Assert.Equal("1", RawClient.TextOf(first));
        admin.Dispose();
        await later;
        await _brokers[0].DisposeAsync();
        Assert.False(await OfferAsync(workers[0], "3", default));

        // A worker that accepts no offers has its node's name, and is not asked.
        Assert.Null(await OfferAsync(workers[0] with { Name = workers[0].Node }, "3", default));

        async Task<bool> OfferUntilHandledAsync(string id, CancellationToken stop = default) =>
            await OfferAsync(workers[0], id, stop) != false
            || (!stop.IsCancellationRequested && await OfferUntilHandledAsync(id, stop));

        Task<bool?> OfferAsync(GroupWorkerStatus worker, string id, CancellationToken stop)
        {
            var headers = new Dictionary<string, string>();
            var message = new Publication("orders/new", Encoding.UTF8.GetBytes(id), headers);
            return relay.OfferAsync([worker], Backend, id, message, stop);
        }
    }

    [Fact]
    public async Task A_message_of_the_largest_size_can_be_offered_to_another_node()
    {
        var sizes = new GossipLimitOptions { PayloadBytesMax = 942 * 1024 };
        var options = Brokers.Defaults with
        {
            AllowAnonymous = true,
            AclFile = _files.Write("open", "topic #"),
        };
        await using var brokers = await Brokers.StartAsync(2, options, sizes: sizes);
        var text = new string('x', sizes.PayloadBytesMax);
        var receipt = await brokers.Cluster[1].Node.PublishAsync("mqtt", text);
        var member = await brokers.SubscriberAsync(0, "member", Backend);
        var workers = brokers.Cluster[0].Node.Groups.List()[0].Workers;
        var relay = new SharedRelay(brokers[1].Parts.Context, "mqtt.clients");
        var headers = new Dictionary<string, string> { ["note"] = new('<', 1000) };
        var message = new Publication("orders/new", Encoding.UTF8.GetBytes(text), headers);

        var receiving = member.ExpectTextsAsync(text);
        bool? isHandled = null;
        await Brokers.UntilAsync(async () => (isHandled =
            await relay.OfferAsync(workers, Backend, receipt.Id, message, default)) != false);

        Assert.True(isHandled);
        await receiving;

        // The id of a message in another topic must not reveal it.
        var secret = await brokers.Cluster[0].Node.PublishAsync("secrets", text);
        Assert.False(await relay.OfferAsync(workers, Backend, secret.Id, message, default));
    }

    private static async Task ExpectAllAsync(RawClient reader)
    {
        for (var missing = Orders.ToHashSet(); missing.Count > 0;)
        {
            missing.Remove(RawClient.TextOf(await reader.ReceiveAsync()));
        }
    }

    /// <summary>
    /// Publishes orders that a member may not read. Two later rounds of its own messages show that
    /// its worker has decided on them, because a bucket gives out nothing while it has any out.
    /// </summary>
    private async Task PublishPastAsync(RawClient low)
    {
        var publisher = await ConnectAsync(0, "admin", "publisher");
        await publisher.PublishAllAsync("orders/new", Orders);
        foreach (var round in new[] { "first", "second" })
        {
            var texts = Enumerable.Repeat(round, 100).ToList();
            await publisher.PublishAllAsync("orders/low", texts);
            await low.ExpectTextsAsync(texts);
        }
    }

    private async Task RestartAsync(MqttOptions options)
    {
        foreach (var node in new[] { 0, 1 })
        {
            await _brokers[node].DisposeAsync();
            await _brokers.StartListenerAsync(node, options);
        }
    }

    private async Task PublishAsync(string name)
    {
        var options = MqttNames.ToPublishOptions(name);
        await _brokers.Cluster[0].Node.PublishAsync("mqtt", "text", options);
    }

    private Task ExpectDroppedAsync() =>
        Brokers.UntilAsync(() => _brokers[0].Status().SharedMessagesDropped > 0);

    private Task ExpectWaitAsync(string awaited, string remedy) => Brokers.UntilAsync(() =>
        _brokers.Cluster[0].Node.Status().Problems.Any(problem =>
            problem.Code == MqttProblemCodes.SharedWaiting
            && problem.Message.Contains(Backend, StringComparison.Ordinal)
            && problem.Message.Contains(awaited, StringComparison.Ordinal)
            && problem.Remedy.Contains(remedy, StringComparison.Ordinal)));

    private MqttOptions CreateOptions() => Brokers.Defaults with
    {
        MaxSharedSubscriptions = 2,
        SharedAckTimeout = TimeSpan.FromMinutes(5),
        PasswordFile = _files.Write("users", AccessRig.LineOf("admin") + AccessRig.LineOf("low")),
        AclFile = _files.Write("acl", """
            user admin
            topic write #
            topic read orders/new
            user low
            topic orders/low
            """),
    };

    private Task<RawClient> ConnectAsync(
        int node, string user, string id = "id", uint expiry = 3600) =>
        _brokers.ConnectAsync(node, id, connect =>
        {
            (connect.Username, connect.Password) = (user, Encoding.UTF8.GetBytes(user));
            connect.SessionExpiryInterval = expiry;
        });
}
