using Gossip.Actors;
using Gossip.Tests;
using MQTTnet.Packets;
using static Gossip.Mqtt.Tests.AccessRig;

namespace Gossip.Mqtt.Tests;

/// <summary>Password and ACL files at a running listener.</summary>
[Slow]
public sealed class AccessFileTests
{
    [Fact]
    public async Task The_file_decides_for_its_users_and_the_callback_for_the_others()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen =
            [
                "127.0.0.1:0", "127.0.0.1:0?allow-anonymous=true",
                "127.0.0.1:0?password-file=",
            ],
            PasswordFile = rig.Write("passwords", LineOf("ann")),
            Authenticate = (client, _) =>
                new(new MqttAccess(client.UserName is "ann" or "bob" ? client.UserName : "")),
        });

        Assert.Equal(0, await rig.TryAsync("ann", "ann"));
        Assert.Equal(0, await rig.TryAsync("ann", "ann\0"));
        Assert.Equal(0, await rig.TryAsync("bob", "any"));
        Assert.Equal(0, await rig.TryAsync(null, null, address: 1));
        Assert.Equal(0x86, await rig.TryAsync(null, null));
        Assert.Equal(0x86, await rig.TryAsync("eve", "eve", address: 2));
        Assert.Equal(0x86, await rig.TryAsync("ann", "wrong", address: 1));
        Assert.Equal(0x86, await rig.TryAsync("ann", null, address: 1));
        Assert.Equal(0x86, await rig.TryAsync("eve", "ann", address: 1));

        Assert.Equal(2, rig.Logs.With("It is anonymous").Length);
        Assert.Single(rig.Logs.With("Its password is wrong"));
        Assert.Single(rig.Logs.With("It has sent no password"));
        Assert.Single(rig.Logs.With("is not in the password file"));
        Assert.All(rig.Listener.Addresses, address => Assert.Empty(address.Query));
    }

    [Fact]
    public async Task A_reload_closes_exactly_the_connections_that_have_lost_something()
    {
        var fleet = Enumerable.Range(0, 20_000).Select(number => $"pump-{number}").ToList();
        var passwords = string.Concat(fleet.Select(user => LineOf(user)));
        var acl = string.Concat(fleet.Select(user => $"user {user}\ntopic {user}/#\n"));
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            PasswordFile = rig.Write("passwords", passwords + LineOf("gone")),
            AclFile = rig.Write("acl", acl),
        });
        RawClient gone = await rig.UserAsync("gone"), changed = await rig.UserAsync("pump-1"),
            limited = await rig.UserAsync("pump-2"), kept = await rig.UserAsync("pump-19999");
        var publisher = await rig.UserAsync("pump-3");
        Assert.Equal(1, await kept.SubscribeAsync("news"));
        Assert.Equal(1, await limited.SubscribeAsync("pump-2/valve"));
        Assert.Equal(0, await publisher.PublishAsync("pump-3/valve", "open"));

        rig.Write("passwords", passwords + LineOf("pump-1", "other") + LineOf("new"));
        const string Denial = "topic deny +/valve\n";
        rig.Write("acl", $"{acl}{Denial}pattern news\nuser pump-2\n{Denial}user pump-3\n{Denial}");
        rig.Reload();

        await gone.ExpectDisconnectAsync(0x87);
        await changed.ExpectDisconnectAsync(0x87);
        await limited.ExpectDisconnectAsync(0x87);
        await publisher.ExpectDisconnectAsync(0x87);
        Assert.Equal(0, await (await rig.UserAsync("new")).PublishAsync("news", "gained"));
        await kept.ExpectTextsAsync("gained");
        Assert.Equal(0x87, await kept.PublishAsync("pump-19999/valve", "lost, but not in use"));
        Assert.Equal(0x86, await rig.TryAsync("pump-1", "pump-1"));
        Assert.Single(rig.Logs.With("was removed from the password file"));
        Assert.Single(rig.Logs.With("Its password was changed"));
        Assert.Single(rig.Logs.With("lost the right to its subscription 'pump-2/valve'"));
        Assert.Single(rig.Logs.With("lost the right to publish under 'pump-3/valve'"));
    }

    [Fact]
    public async Task An_unfinished_bad_or_missing_file_leaves_the_last_good_version_in_use()
    {
        await using var rig = new AccessRig();
        var path = rig.Write("passwords", LineOf("ann"));
        await rig.StartAsync(Brokers.Defaults with { PasswordFile = path });
        var ann = await rig.UserAsync("ann");

        rig.Write("passwords", "");
        rig.Reload(looks: 4);
        rig.Write("passwords", LineOf("bob"));
        rig.Reload(looks: 1);
        rig.Write("passwords", $"{LineOf("bob")}ann:secret");
        rig.Reload();
        Assert.Matches(@"passwords, line 2: ", Assert.Single(rig.Listener.Status().Problems));
        File.Delete(path);
        rig.Reload();
        Assert.Matches("cannot be read", Assert.Single(rig.Listener.Status().Problems));
        Assert.Equal(0, await ann.PublishAsync("a", ""));
        Assert.Equal(0, await rig.TryAsync("ann", "ann"));

        rig.Write("passwords", "");
        rig.Reload(looks: 6);
        await ann.ExpectDisconnectAsync(0x87);
        Assert.Empty(rig.Listener.Status().Problems);
    }

    [Fact]
    public async Task A_forbidden_message_or_will_is_dropped_and_the_client_stays()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["127.0.0.1:0?password-file="],
            AllowAnonymous = true,
            AclFile = rig.Write("acl", "topic open/#\nuser root\ntopic #"),
        });
        var root = await rig.UserAsync("root");
        await root.SubscribeAsync("#");
        var old = await rig.Brokers.ConnectAsync(0, "old", isVersion5: false, change: connect =>
        {
            connect.WillFlag = true;
            connect.WillTopic = "closed/will";
        });

        await old.PublishAsync("closed/a", "dropped");
        await old.SendAsync(RawClient.Publish("closed/a", "dropped", qos: 2));
        await old.ExpectAsync<MqttPubRecPacket>();
        await old.SendAsync(new MqttPubRelPacket { PacketIdentifier = 1 });
        await old.ExpectAsync<MqttPubCompPacket>();
        Assert.Equal(1, await old.SubscribeAsync("closed/#"));
        Assert.Equal(0x80, await old.SubscribeAsync("$share/team/closed/#"));
        Assert.Equal(1, await old.SubscribeAsync("$share/team/+/shared"));
        foreach (var name in new[] { "closed/shared", "open/shared" })
        {
            await rig.Brokers.PublishAsync(0, name, name);
        }

        await old.ExpectTextsAsync("open/shared");
        old.Dispose();
        await Brokers.UntilAsync(() => rig.Listener.Status().Connections == 1);
        await rig.Brokers.PublishAsync(0, "open/end", "end");
        await root.ExpectTextsAsync("open/shared", "end");
        Assert.Equal(5, rig.Listener.Status().Refusals["not-authorized"]);
    }

    [Fact]
    public async Task An_unverified_name_gets_its_rights_but_not_the_session_of_that_user()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["127.0.0.1:0", "127.0.0.1:0?password-file=&allow-anonymous=true"],
            PasswordFile = rig.Write("passwords", LineOf("ann")),
            AclFile = rig.Write("acl", "user ann\ntopic ann"),
        });
        var verified = await rig.UserAsync("ann");
        using var other = await RawClient.OpenAsync(rig.Listener.Addresses[1]);

        await other.SendAsync(Connect("id", "ann", null));
        await other.ExpectAsync<MqttConnAckPacket>();

        Assert.Equal(0, await other.PublishAsync("ann", ""));
        Assert.Equal(0, await verified.PublishAsync("ann", ""));
    }

    [Fact]
    public async Task A_bad_file_fails_the_start()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults);
        var path = rig.Write("acl", "user ann\n\ntopic read a/#/b");

        var error = await Assert.ThrowsAsync<GossipException>(
            () => rig.Brokers.StartListenerAsync(0, Brokers.Defaults with { AclFile = path }));

        Assert.Equal(GossipErrorCodes.OptionsInvalid, error.Code);
        Assert.Contains($"{path}, line 3: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Passwords_without_TLS_beyond_loopback_need_a_setting_and_cause_a_warning()
    {
        await using var rig = new AccessRig();
        var options = new MqttOptions
        {
            Listen = ["0.0.0.0:1883", "127.0.0.1:1884"],
            PasswordFile = rig.Write("passwords", LineOf("ann")),
        };
        var allowed = options with { AllowPlaintext = true };

        _ = new Access.AccessControl(allowed, TimeProvider.System, rig.Logs);

        Assert.Matches("AllowPlaintext", Assert.Single(options.Validate()));
        Assert.Empty(allowed.Validate());
        Assert.Matches(@"0\.0\.0\.0:1883", Assert.Single(rig.Logs.With("travel unencrypted")));
    }
}
