using System.Security.Cryptography.X509Certificates;
using Gossip.Mqtt.Access;
using Gossip.Tests;
using MQTTnet.Packets;
using static Gossip.Mqtt.Tests.AccessRig;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>Mosquitto and a listener read the same files, and must grant the same.</summary>
[Slow]
public sealed class AccessComparisonTests
{
    private const string Acl = """
        topic read end
        topic anonymous/#
        topic deny anonymous/closed
        user root
        topic #
        topic $x/#
        user ann
        topic read end
        topic ann/#
        topic deny ann/closed
        topic read  Hall 2/+
        topic write {name}/%u
        topic read
        topic both/own
        topic deny both/pattern
        user wide
        topic #
        user a+b
        topic read end
        pattern read end
        pattern users/%u/#
        pattern write ids/%c
        pattern read in-%u-%c/#
        pattern both/#
        pattern deny both/own
        pattern deny users/%u/closed
        user ann
        topic write again
        """;

    private static readonly string[] Names =
    [
        "anonymous/a", "anonymous/closed", "ann", "ann/a", "ann/closed", "Hall 2/a", "{name}/%u",
        "ann/%u", "read", "both/own", "both/pattern", "both/a", "users/ann/a", "users/ann/closed",
        "users/bob/a", "users//a", "users/a/b/c", "users/%c", "ids/one", "ids/a/b", "in-ann-one",
        "in--one", "again", "$x/a", "$share/a/b", "other",
    ];

    private static readonly (string? User, string? Password, string Id)[] Clients =
    [
        (null, null, "one"), (null, null, "+"), ("", null, "one"), ("ann", "ann", "one"),
        ("ann", "ann", "a/b"), ("ann", "ann", "a#"), ("ann", "wrong", "one"), ("ann", null, "one"),
        ("ann", "ann\0", "one"), ("bob", "bob", "one"), ("bob", "earlier", "one"),
        ("a/b", "a/b", "one"), ("a+b", "a+b", "one"), ("%c", "%c", "one"), ("wide", "wide", "one"),
        ("eve", "eve", "one"), ("eve", null, "one"),
    ];

    [ShellFact($"test -x {Mosquitto.Program}")]
    public Task Clients_get_the_same_with_a_password_file() => CompareAsync(hasPasswords: true);

    [ShellFact($"test -x {Mosquitto.Program}")]
    public Task Clients_get_the_same_with_unverified_names() => CompareAsync(hasPasswords: false);

    [ShellFact($"test -x {Mosquitto.Program}")]
    public async Task A_subject_is_spelled_as_Mosquitto_spells_it()
    {
        var root = TestAuthority.CreateRoot("CN=Root");
        var server = root.Issue("CN=localhost");
        var client = root.Issue(
            "E=a@example.org, CN=\"#Jörg, <1>; a=b \", SERIALNUMBER=7, OID.1.2.3.4=x, OU=A, OU=B, "
            + "O=Example, L=Town, S=State, DC=example, C=DE");
        var subject = CertificateNames.SubjectOf(client.SubjectName);
        await using var rig = new AccessRig();
        using var mosquitto = await Mosquitto.StartAsync(access: $"""
            cafile {rig.Write("root", root.ExportCertificatePem())}
            certfile {rig.Write("server", server.ExportCertificatePem())}
            keyfile {rig.Write("key", server.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem())}
            require_certificate true
            use_subject_as_username true
            acl_file {rig.Write("acl", $"user {subject}\ntopic own\n")}
            """);
        using var device = new TlsDevice(server, client);

        Assert.Equal(0, await device.ConnectAsync(mosquitto.Address));

        Assert.True(await device.MayPublishAsync("own"), subject);
        Assert.False(await device.MayPublishAsync("other"));
    }

    private static async Task CompareAsync(bool hasPasswords)
    {
        await using var rig = new AccessRig();
        string[] users = ["root", "ann", "bob", "a/b", "a+b", "%c", "wide"];
        var acl = rig.Write("acl", $"{Acl}\n");
        var passwords = rig.Write(
            "passwords", LineOf("bob", "earlier") + string.Concat(users.Select(u => LineOf(u))));
        using var mosquitto = await Mosquitto.StartAsync(
            access: $"allow_anonymous true\nacl_file {acl}\n"
            + (hasPasswords ? $"password_file {passwords}" : ""));
        await rig.StartAsync(Brokers.Defaults with
        {
            AllowAnonymous = true,
            AclFile = acl,
            Listen = [$"127.0.0.1:0?password-file={(hasPasswords ? passwords : "")}"],
        });

        var expected = await ObserveAllAsync(mosquitto.Address);
        var actual = await ObserveAllAsync(rig.Listener.Addresses[0]);

        Assert.Contains(expected, line => line.Contains("up:again", StringComparison.Ordinal));
        Assert.All(
            expected.Zip(actual),
            pair => Assert.True(pair.First == pair.Second, $"{pair.First}\n{pair.Second}"));
    }

    private static async Task<List<string>> ObserveAllAsync(Uri address)
    {
        using var watcher = (await ConnectAsync(address, Connect("watcher", "root", "root")))!;
        using var sender = (await ConnectAsync(address, Connect("sender", "root", "root")))!;
        await SubscribeToAllAsync(watcher);
        List<string> results = [];
        foreach (var (user, password, id) in Clients)
        {
            var connect = Connect(id, user, password);
            connect.WillFlag = true;
            connect.WillTopic = "$forbidden";
            using var client = await ConnectAsync(address, connect);
            var result = client is null ? "refused" : await ObserveAsync(client, sender, watcher);
            results.Add($"{user}, {password}, {id}: {result}");
        }

        return results;
    }

    private static async Task<string> ObserveAsync(
        RawClient client, RawClient sender, RawClient watcher)
    {
        await PublishAsync(client, "up", Names);
        await SubscribeToAllAsync(client);
        await PublishAsync(sender, "down", [.. Names, "end"]);
        return $"{await ReceiveAsync(watcher, "up")} / {await ReceiveAsync(client, "down")}";
    }

    private static async Task<RawClient?> ConnectAsync(Uri address, MqttConnectPacket connect)
    {
        var client = await RawClient.OpenAsync(address, isVersion5: false);
        await client.SendAsync(connect);
        if (await client.ReadAsync() is MqttConnAckPacket { ReturnCode: 0 })
        {
            return client;
        }

        client.Dispose();
        return null;
    }

    private static async Task SubscribeToAllAsync(RawClient client)
    {
        await client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = "#" }, new() { Topic = "$x/#" }],
        });

        // A message of its own can arrive before the answer.
        while (await client.ReadAsync() is not MqttSubAckPacket and var packet)
        {
            Assert.NotNull(packet);
        }
    }

    private static async Task PublishAsync(RawClient client, string text, string[] names)
    {
        await client.SendAsync(names.Select((name, i) => RawClient.Publish(name, text, id: i + 1)));
        foreach (var _ in names)
        {
            await client.ExpectAsync<MqttPubAckPacket>();
        }
    }

    private static async Task<string> ReceiveAsync(RawClient client, string text)
    {
        List<string> names = [];
        while (await client.ReceiveAsync() is var message
            && (message.Topic, RawClient.TextOf(message)) != ("end", "down"))
        {
            names.Add($"{RawClient.TextOf(message)}:{message.Topic}");
        }

        return string.Join(' ', names.Where(n => n.StartsWith(text, StringComparison.Ordinal)));
    }
}
