using System.Text.Json;
using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using static Gossip.Actors.MqttClientState;

namespace Gossip.Mqtt.Tests;

/// <summary>Operators list clients, disconnect them and delete their sessions.</summary>
[Slow]
public sealed class AdministrationTests
{
    private const int AdministrativeAction = 0x98;
    private const long MuteListener = 0x2a;

    private static readonly MqttOptions WithUsers = Brokers.Defaults with
    {
        Authenticate = (client, _) => new(new MqttAccess(client.UserName ?? "")),
    };

    [Fact]
    public async Task Both_nodes_show_the_subscriptions_and_waiting_messages_of_all_clients()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await (await brokers.SubscriberAsync(1, "asleep", "a/#")).DisconnectAsync();
        var stalled = await brokers.ConnectAsync(1, "stalled", connect =>
        {
            AddWill(connect);
            (connect.SessionExpiryInterval, connect.ReceiveMaximum) = (0, 2);
            connect.KeepAlivePeriod = 600;
        });
        await stalled.SubscribeAsync("a/+");
        var old = await brokers.ConnectAsync(0, "old", isVersion5: false);
        await old.PublishAllAsync("a/b", ["1", "2", "3", "4", "5"]);

        foreach (var listener in new[] { brokers[0], brokers[1] })
        {
            await Brokers.UntilAsync(() => listener.ListClients().Clients
                .Select(c => (c.Id, c.State, c.SubscriptionCount, Round(c), c.MayHaveMoreWaiting))
                .SequenceEqual(
                [
                    ("asleep", Absent, 1, 5, false), ("old", Connected, 0, 0, false),
                    ("stalled", Connected, 1, 5, false),
                ]));
            var shown = listener.GetClient("stalled");
            Assert.Equal(
                ($"{brokers.Cluster[1].Node.Did}", "5", 600, "status", TimeSpan.Zero),
                (shown.Node, shown.ProtocolVersion, shown.KeepAlive!.Value.TotalSeconds,
                    shown.WillName, shown.SessionExpiry));
            Assert.StartsWith("127.0.0.1:", shown.Address, StringComparison.Ordinal);
            Assert.Equal([new("a/+", 1)], shown.Subscriptions);
            Assert.Equal("3.1.1", listener.GetClient("old").ProtocolVersion);
        }

        Assert.Equal(5, brokers[1].GetClient("stalled").Waiting);
        await stalled.ExpectTextsAsync("1", "2", "3", "4", "5");
        await Brokers.UntilAsync(() => brokers[0].GetClient("stalled").Waiting == 0);

        // Another node's number can be off by less than a factor of two.
        static int? Round(MqttClientInfo client) =>
            client is { State: Connected, Waiting: 3 or 4 } ? 5 : client.Waiting;
    }

    [Fact]
    public async Task Pages_and_searches_tell_the_users_of_one_id_apart()
    {
        await using var brokers = await Brokers.StartAsync(1, WithUsers);
        (string Id, string User)[] all = [("..", "%2F"), ("a/b", ""), ("a/b", "x/y"), ("b", "X")];
        foreach (var (id, user) in all)
        {
            await brokers.ConnectAsync(0, id, c => c.Username = user.Length > 0 ? user : null);
        }

        var listener = brokers[0];
        List<(string, string)> paged = [];
        for (var next = ""; next is not null;)
        {
            var page = listener.ListClients(new() { After = next, Limit = 1 });
            paged.Add((page.Clients.Single().Id, page.Clients.Single().User));
            Assert.Equal(4, page.Total);
            next = page.Next;
        }

        Assert.Equal(all, paged);
        Assert.Equal(2, listener.ListClients(new() { Search = "x" }).Total);
        Assert.Equal(1, listener.ListClients(new() { User = "" }).Total);
        Assert.Equal(0, listener.ListClients(new() { State = Absent }).Total);
        var ambiguous =
            await ExpectAsync("mqtt-client-ambiguous", () => listener.DeleteSessionAsync("a/b"));
        Assert.Contains("'' (anonymous), 'x/y'", ambiguous, StringComparison.Ordinal);
        await ExpectAsync("mqtt-client-unknown", () => listener.DisconnectClientAsync("b", "x"));
        await listener.DeleteSessionAsync("a/b", "");
        Assert.Equal("x/y", listener.GetClient("a/b").User);
        await listener.DisposeAsync();
        await ExpectAsync("stopped", () => listener.DisconnectClientAsync("b"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_disconnect_publishes_the_will_and_keeps_the_session(int node)
    {
        await using var brokers =
            await Brokers.StartAsync(2, Brokers.Defaults with { MaxConnections = 2 });
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        await brokers.ConnectAsync(0, "fills-the-listener", c => c.SessionExpiryInterval = 0);
        var pump = await brokers.ConnectAsync(1, "pump", AddWill);
        await UntilListedAsync(brokers[0], "pump");

        var result = await brokers[node].DisconnectClientAsync("pump");

        Assert.Equal(new("pump", "", WasConnected: true, ReachedAllNodes: true), result);
        Assert.Equal(1, brokers[1].Status().WillsPublished);
        Assert.Equal(Absent, brokers[node].GetClient("pump").State);
        await pump.ExpectDisconnectAsync(AdministrativeAction);
        await watcher.ExpectTextsAsync("offline");
        Assert.False((await brokers[node].DisconnectClientAsync("pump")).WasConnected);
        Assert.True((await brokers.ConnectAsync(1, "pump")).ConnAck.IsSessionPresent);
    }

    [Fact]
    public async Task A_deletion_ends_the_connection_the_delay_of_the_will_and_all_that_is_stored()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        var pump = await brokers.ConnectAsync(1, "pump", connect =>
        {
            AddWill(connect);
            connect.WillDelayInterval = 3000;
        });
        await pump.SubscribeAsync("a");
        await UntilListedAsync(brokers[0], "pump");
        var store = brokers[0].Parts.Records;
        var record = (await store.FindAsync(new("", "pump"), default))!;
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        await new QueueStore(values).SaveAsync(record, OfflineQueue.EmptyFor(record), default);
        await store.SaveSalvagedAsync([record], default);

        await brokers[0].DeleteSessionAsync("pump");
        await store.SaveAsync([record with { Writes = record.Writes + 100 }], default);

        await pump.ExpectDisconnectAsync(AdministrativeAction);
        await watcher.ExpectTextsAsync("offline");
        Assert.Equal(["watcher"], brokers[0].ListClients().Clients.Select(client => client.Id));
        Assert.Null(await values.GetAsync("queue//pump"));
        Assert.Null(await store.FindSalvagedAsync(record.Client, default));
        Assert.False((await brokers.ConnectAsync(1, "pump")).ConnAck.IsSessionPresent);
    }

    [Fact]
    public async Task A_partition_is_reported_and_brings_no_deleted_session_back()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var pump = await brokers.SubscriberAsync(1, "pump", "a");
        await (await brokers.SubscriberAsync(1, "asleep", "a")).DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await Brokers.UntilAsync(() => brokers[0].ListClients(new() { State = Absent }).Total == 1);
        await brokers.PartitionAsync();

        var shown = brokers[0].GetClient("pump");
        await ExpectAsync("mqtt-node-unreachable", () => brokers[0].DisconnectClientAsync("pump"));
        await ExpectAsync("mqtt-node-unreachable", () => brokers[0].DeleteSessionAsync("pump"));
        var deleted = await brokers[0].DeleteSessionAsync("asleep");
        await brokers.HealAsync();

        Assert.Equal((Unreachable, null), (shown.State, shown.Waiting));
        Assert.False(deleted.ReachedAllNodes);
        Assert.False((await brokers.ConnectAsync(1, "asleep")).ConnAck.IsSessionPresent);
        await brokers.PublishAsync(0, "a", "still connected");
        await pump.ExpectTextsAsync("still connected");
    }

    [Fact]
    public async Task A_node_that_does_not_answer_or_has_restarted_causes_an_error()
    {
        await using var brokers = await Brokers.StartAsync(
            2, Brokers.Defaults with { HandoverTimeout = TimeSpan.FromMilliseconds(200) });
        await brokers[1].DisposeAsync();
        await brokers.AnnounceMuteListenerAsync(1);
        var values = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        SessionRecord[] records =
        [
            new(new("", "mute"), MuteListener, 1),
            new(new("", "old"), 7, 1) { Expiry = TimeSpan.FromHours(1) },
        ];
        foreach (var record in records)
        {
            await values.PutAsync(
                SessionStore.KeyOf(record.Client), SessionRecordFormat.Encode(record));
            await UntilListedAsync(brokers[0], record.Client.Id);
        }

        var mute =
            await ExpectAsync("mqtt-node-unreachable", () => brokers[0].DeleteSessionAsync("mute"));
        var old =
            await ExpectAsync("mqtt-node-unreachable", () => brokers[0].DeleteSessionAsync("old"));

        Assert.Matches("has not confirmed.* clocks", mute);
        Assert.Contains("is unreachable or has restarted", old, StringComparison.Ordinal);
        Assert.True(brokers[0].GetClient("mute") is
        {
            Address: null, SubscriptionCount: null, Waiting: null, ProtocolVersion: null,
        });
    }

    [Fact]
    public async Task A_deletion_ends_a_connection_at_a_returning_node_with_its_will()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        await (await brokers.SubscriberAsync(1, "pump", "a")).DisconnectAsync();
        await Brokers.UntilAsync(() => brokers[0].ListClients(new() { State = Absent }).Total == 1);
        await brokers.PartitionAsync();
        var pump = await brokers.ConnectAsync(1, "pump", connect =>
        {
            AddWill(connect);
            connect.WillDelayInterval = 3000;
        });

        await brokers[0].DeleteSessionAsync("pump");
        await brokers.HealAsync();

        await pump.ExpectDisconnectAsync(AdministrativeAction);
        await watcher.ExpectTextsAsync("offline");
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var deletion = await values.GetAsync(SessionStore.KeyOf(new("", "pump")));
        var lifetime = deletion!.Expires - brokers[0].Parts.Context.Now;
        Assert.True(lifetime > Brokers.Defaults.MaxSessionExpiry, $"{lifetime}");
        Assert.False((await brokers.ConnectAsync(1, "pump")).ConnAck.IsSessionPresent);
    }

    [Fact]
    public async Task A_will_that_is_settled_while_a_third_node_hangs_causes_no_error()
    {
        await using var brokers = await Brokers.StartAsync(3);
        await brokers[2].DisposeAsync();
        await brokers.ConnectAsync(1, "pump", connect =>
        {
            AddWill(connect);
            connect.WillDelayInterval = 1;
        });
        await UntilListedAsync(brokers[0], "pump");
        await AnnounceMuteListenerAsync(brokers, 2);

        var disconnect = brokers[0].DisconnectClientAsync("pump");
        await Brokers.UntilAsync(
            () => brokers[0].Parts.Directory.Find(new("", "pump"))!.IsSettled);
        await brokers.AnnounceMuteListenerAsync(2, isServing: false);

        Assert.Equal(new("pump", "", WasConnected: true, ReachedAllNodes: false), await disconnect);
    }

    [Fact]
    public async Task A_settled_record_without_an_answer_is_no_confirmation()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[1].DisposeAsync();
        await AnnounceMuteListenerAsync(brokers, 1);
        var parts = brokers[0].Parts;
        var record = new SessionRecord(new("", "mute"), MuteListener, 1);
        await parts.Records.SaveAsync([record], default);
        await UntilListedAsync(brokers[0], "mute");

        var disconnect = brokers[0].DisconnectClientAsync("mute");
        await Brokers.UntilAsync(() => parts.Clients.Find(record.Client) is not null);
        await parts.Records.SaveAsync([record.Settle(parts.Context.Now)], default);
        await brokers.AnnounceMuteListenerAsync(1, isServing: false);

        var error = await ExpectAsync("mqtt-node-unreachable", () => disconnect);
        Assert.Contains("has not confirmed", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_of_version_3_1_is_shown_and_the_actions_on_it_are_logged()
    {
        var logs = new LoggedWarnings { Level = LogLevel.Information };
        await using var brokers = await Brokers.StartAsync(1, logs: logs);
        var client = await brokers.OpenAsync(0, isVersion5: false);
        await client.SendBytesAsync(Convert.FromHexString("100F00064D514973647003000000000161"));
        await client.ExpectAsync<MqttConnAckPacket>();
        await UntilListedAsync(brokers[0], "a");

        Assert.Equal("3.1", brokers[0].GetClient("a").ProtocolVersion);
        await brokers[0].DisconnectClientAsync("a");
        await brokers[0].DisconnectClientAsync("a");
        await brokers[0].DeleteSessionAsync("a");

        Assert.Single(logs.With("An operator has disconnected"));
        Assert.Single(logs.With("An operator has deleted"));
    }

    [Fact]
    public async Task A_request_that_arrives_after_its_deadline_is_ignored()
    {
        var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: logs);
        var spared = await brokers.SubscriberAsync(0, "spared", "a");
        var closed = await brokers.ConnectAsync(0, "closed");
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var context = brokers[0].Parts.Context;

        await values.WriteAsync([Request("spared", hours: -1), Request("closed", hours: 1)]);

        await closed.ExpectDisconnectAsync(AdministrativeAction);
        await brokers.PublishAsync(0, "a", "still connected");
        await spared.ExpectTextsAsync("still connected");
        Assert.Matches("spared.* clocks", Assert.Single(logs.With("operator's request")));

        LatestWrite Request(string id, int hours)
        {
            var rank = LatestWrite.VersionAt(context.Now.AddMinutes(1));
            var request = new HandoverRequest(1, 1, [context.Id], new("", id), rank)
            {
                OperatorDeadline = context.Now.AddHours(hours),
            };
            var json = JsonSerializer.SerializeToUtf8Bytes<HandoverMessage>(
                request, JsonSerializerOptions.Web);
            return LatestWrite.WithoutKey(OutgoingMessage.Of(json) with { Subject = "handover" });
        }
    }

    [Fact]
    public void The_details_are_the_first_thing_that_a_large_record_loses()
    {
        var bare = new SessionRecord(new("", "c"), 1, 1) { Corrections = ["a"] };
        var record = bare with { Details = new("127.0.0.1:1", 5, TimeSpan.Zero) };
        var expected = SessionRecordFormat.Encode(bare);
        ClientSubscription[] many = [.. Enumerable.Repeat(new ClientSubscription("a/b", 1), 2000)];

        Assert.Equal(expected, RecordRoom.EncodeReduced(record, expected.Length + 1));
        Assert.InRange(ClientDetails.ExcerptOf([.. many]).Length, 100, 200);
    }

    private static async Task AnnounceMuteListenerAsync(Brokers brokers, int node)
    {
        await brokers.AnnounceMuteListenerAsync(node);
        await Brokers.UntilAsync(() => brokers[0].Parts.Roster.Serving.Contains(MuteListener));
    }

    private static Task UntilListedAsync(MqttListener listener, string id) =>
        Brokers.UntilAsync(() => listener.ListClients().Clients.Any(client => client.Id == id));

    private static async Task<string> ExpectAsync(string code, Func<Task> action)
    {
        var error = await Assert.ThrowsAsync<GossipException>(action);
        Assert.Equal(code, error.Code);
        return error.Message;
    }

    private static void AddWill(MqttConnectPacket connect)
    {
        connect.WillFlag = true;
        connect.WillTopic = "status";
        connect.WillMessage = "offline"u8.ToArray();
        connect.WillQoS = MqttQualityOfServiceLevel.AtLeastOnce;
    }
}
