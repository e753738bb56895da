using Gossip.Actors;
using Gossip.TestKit;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class AccessTests
{
    [Fact]
    public async Task Rights_apply_to_each_message_subscription_and_will()
    {
        await using var brokers = await StartAsync();
        var ann = await brokers.ConnectAsync(0, "a", As("ann"));
        var root = await brokers.ConnectAsync(0, "r", As("root"));
        await root.PublishAsync("ann/secret", "retained", retain: true);

        Assert.Equal(0x87, await ann.PublishAsync("bob/x", "forged", retain: true));
        Assert.Equal(0x87, await ann.SubscribeAsync("ann/secret"));
        Assert.Equal(0x87, await ann.SubscribeAsync("bob/#"));
        Assert.Equal(0x87, await ann.SubscribeAsync("$share/g/ann/#"));
        Assert.Equal(1, await ann.SubscribeAsync("#"));
        await root.PublishAsync("ann/secret", "denied");
        await root.PublishAsync("bob/x", "not allowed");
        await root.PublishAsync("ann/x", "allowed");
        await ann.ExpectTextsAsync("allowed");
        Assert.Equal(4, brokers[0].Status().MessagesReceived);

        var old = await brokers.ConnectAsync(0, "3", As("ann"), isVersion5: false);
        await old.PublishAsync("bob/x", "forged");
        Assert.Equal(4, brokers[0].Status().MessagesReceived);
        var testator = await brokers.ConnectAsync(0, "w", As("ann", will: "bob/x"));
        Assert.Equal(0x87, (int)testator.ConnAck.ReasonCode);
    }

    [Fact]
    public async Task A_resumed_session_gets_only_what_its_present_rights_allow()
    {
        var rights = MqttRights.All;
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (_, _) => new(new MqttAccess("ann") { Subscribe = rights }),
        });
        var client = await brokers.SubscriberAsync(0, "c", "#");
        await brokers.PublishAsync(0, "secret", "unacknowledged");
        await client.ExpectAsync<MqttPublishPacket>();
        await client.SubscribeAsync("$share/g/secret");
        await client.DisconnectAsync();
        await brokers.PublishAsync(0, "secret", "stored");
        await brokers.PublishAsync(0, "open", "allowed");

        rights = new() { Allow = ["open"] };

        await (await brokers.ConnectAsync(0, "c")).ExpectTextsAsync("allowed");
        Assert.Equal(0, brokers[0].Status().SharedSubscriptions);
    }

    [Fact]
    public async Task Names_have_separate_client_ids_and_revocation_discards_the_will()
    {
        using var revoked = new CancellationTokenSource();
        await using var brokers = await StartAsync(revoked.Token);
        var ann = await brokers.ConnectAsync(0, "same", As("ann", will: "ann/x"));
        var root = await brokers.ConnectAsync(0, "same", As("root"));

        await revoked.CancelAsync();

        await ann.ExpectDisconnectAsync(0x87);
        Assert.False(root.ConnAck.IsSessionPresent);
        Assert.Equal(0, await root.PublishAsync("a", "still connected"));
        Assert.Equal(0, brokers[0].Status().WillsPublished);
        Assert.Equal(0x86, (int)(await brokers.ConnectAsync(0, "x")).ConnAck.ReasonCode);
        Assert.Equal(0x89, (int)(await brokers.ConnectAsync(0, "x", As("?"))).ConnAck.ReasonCode);
    }

    [Fact]
    public async Task A_listener_does_not_start_if_strangers_can_replicate_its_topics()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, null, new() { ConfigureNode = (_, node) => node with { MembersOnly = false } });

        var error = await Assert.ThrowsAsync<GossipException>(
            () => MqttListener.StartAsync(cluster[0].Node, Brokers.Defaults));

        Assert.Contains("members-only", error.Message, StringComparison.Ordinal);
        Assert.Null(cluster[0].Node.Find(new("mqtt")));
    }

    [Fact]
    public void Beyond_loopback_tls_and_authentication_each_need_a_waiver()
    {
        var open = new MqttOptions { Listen = ["0.0.0.0:1883"] };

        Assert.Empty(new MqttOptions().Validate());
        Assert.Single((open with { AllowAnonymous = true }).Validate());
        Assert.Single((open with { AllowPlaintext = true }).Validate());
        Assert.Empty((open with { AllowAnonymous = true, AllowPlaintext = true }).Validate());
        Assert.Single((open with { Listen = ["127.0.0.1"] }).Validate());
    }

    private static Task<Brokers> StartAsync(CancellationToken revoked = default)
    {
        var own = new MqttRights { Allow = ["{name}/#"], Deny = ["+/secret"] };
        return Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (client, _) => ValueTask.FromResult<MqttAccess?>(client.UserName switch
            {
                null => null,
                "root" => new("root"),
                "ann" => new("ann") { Publish = own, Subscribe = own, Revoked = revoked },
                _ => throw new IOException("The user database is down."),
            }),
        });
    }

    private static Action<MqttConnectPacket> As(string user, string? will = null) => connect =>
    {
        connect.Username = user;
        connect.WillFlag = will is not null;
        connect.WillTopic = will;
    };
}
