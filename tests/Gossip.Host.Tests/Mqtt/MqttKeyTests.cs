using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using Gossip.Host.Configuration;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Configuration.Keys;
using Gossip.Mqtt;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Each key of the section mqtt has its effect.</summary>
[Row("F1")]
[Slow]
public sealed class MqttKeyTests : IDisposable
{
    private static readonly KeyRow[] Rows =
    [
        Row("anonymous.publish", "[b]", "NotAuthorized", (_, c) => c.PublishAsync("a")),
        Row("anonymous.deny-publish", "[a]", "NotAuthorized", (_, c) => c.PublishAsync("a")),
        Row("anonymous.subscribe", "[]", "NotAuthorized", (_, c) => c.SubscribeAsync("a")),
        Row("anonymous.deny-subscribe", "[a]", "NotAuthorized", (_, c) => c.SubscribeAsync("a")),
        Row("topic", "plant", "OK", (rig, _) => StatusOfAsync(rig, "/topics/plant")),
        Row("clients-topic", "plant", "OK", (rig, _) => StatusOfAsync(rig, "/topics/plant")),
        Row("memory-filters", "[\"a/#\"]", "OK",
            (rig, _) => StatusOfAsync(rig, "/topics/memory:mqtt")),
        Row("memory-topic", "\"memory:plant\"", "OK",
            (rig, _) => StatusOfAsync(rig, "/topics/memory:plant")),
        Row("request-topics", "[stock]", "NotAuthorized",
            (_, c) => c.PublishAsync("stock", responseTopic: "unsubscribed")),
        Row("payload-bytes-max", "2", "QuotaExceeded", (_, c) => c.PublishAsync("a", "123")),
        Row("name-bytes-max", "2", "TopicNameInvalid", (_, c) => c.PublishAsync("abc")),
        Row("subscriptions-max", "1", "QuotaExceeded", (_, c) => SubscribeTwiceAsync(c, "")),
        Row("shared-subscriptions-max", "1", "QuotaExceeded",
            (_, c) => SubscribeTwiceAsync(c, "$share/team/")),
        Row("keep-alive-max", "1 m", "60",
            (_, c) => Task.FromResult($"{c.Answer.ServerKeepAlive}")),
        Row("session-expiry-max", "1 m", "60", async (rig, _) =>
            $"{(await rig.ConnectAsync(null, "a", 600)).Answer.SessionExpiryInterval}"),
        new("mqtt.origins", "[\"https://wall.example/\"]", "CONNACK 0", OpenFromPageAsync),
    ];

    /// <summary>These need peers or time. The listener's own tests show what they do.</summary>
    private static readonly Dictionary<string, (string Value, MqttOptions Options)> PassedOn = new()
    {
        ["mqtt.log-connections"] = ("on", new() { LogConnections = true }),
        ["mqtt.acks"] = ("always", new() { Acks = MqttAcks.Always }),
        ["mqtt.partition-by"] = ("client", new() { PartitionBy = MqttPartitioning.Client }),
        ["mqtt.keep"] = ("1 h", new() { Keep = TimeSpan.FromHours(1) }),
        ["mqtt.keep-bytes"] = ("8 GiB", new() { KeepBytes = 8L << 30 }),
        ["mqtt.queue-bytes-max"] = ("2 KiB", new() { MaxQueueBytes = 2048 }),
        ["mqtt.connections-max"] = ("7", new() { MaxConnections = 7 }),
        ["mqtt.connect-timeout"] = ("1 h", new() { ConnectTimeout = TimeSpan.FromHours(1) }),
        ["mqtt.node-timeout"] = ("1 h", new() { NodeTimeout = TimeSpan.FromHours(1) }),
        ["mqtt.handover-timeout"] = ("1 h", new() { HandoverTimeout = TimeSpan.FromHours(1) }),
        ["mqtt.start-timeout"] = ("1 h", new() { StartTimeout = TimeSpan.FromHours(1) }),
        ["mqtt.shared-ack-timeout"] = ("1 h", new() { SharedAckTimeout = TimeSpan.FromHours(1) }),
        ["mqtt.allow-plaintext"] = ("on", new() { AllowPlaintext = true }),
        ["mqtt.password-file"] = ("a", new() { PasswordFile = "a" }),
        ["mqtt.acl-file"] = ("a", new() { AclFile = "a" }),
        ["mqtt.client-authority"] = ("a", new() { ClientAuthority = "a" }),
        ["mqtt.client-revocations"] = ("a", new() { ClientRevocations = "a" }),
        ["mqtt.client-certificate"] =
            ("name", new() { ClientCertificate = MqttClientCertificate.Name }),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    public static TheoryData<string> RowKeys => [.. Rows.Select(row => row.Key)];

    /// <summary>The keys that this class and the tests of access and of the import cover.</summary>
    internal static IEnumerable<string> Covered =>
    [
        .. Rows.Select(row => row.Key), .. PassedOn.Keys, "mqtt.listen", "mqtt.allow-anonymous",
        "mqtt.certificate", "mqtt.certificate-key", "mqtt.tls-version",
        "mqtt.certificate-issuers", "mqtt.reload-on-sighup",
    ];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(RowKeys))]
    public async Task A_key_changes_what_a_client_meets(string key)
    {
        var row = Rows.Single(r => r.Key == key);

        Assert.Equal(row.Expected, await row.ObserveAsync(Load($"gossip.{key} = {row.Value}")));
        Assert.NotEqual(row.Expected, await row.ObserveAsync(Load("")));
    }

    [Fact]
    public void The_other_keys_set_their_option_and_no_other() => Assert.All(PassedOn, row =>
    {
        var options = Load($"gossip.{row.Key} = {row.Value.Value}").Mqtt.ToOptions();
        Assert.Equal(WithoutLists(row.Value.Options), WithoutLists(options));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_uses_the_listeners_certificate_or_else_that_of_the_API(bool hasOwn)
    {
        var api = ApiRig.Certificate(_folder);
        var used = hasOwn ? MqttRig.WriteCertificate(_folder) : api;
        var settings = Load(
            $"gossip.mqtt.tls-version = \"1.2\"\ngossip.http {Section(api)}\n"
            + (hasOwn ? $"gossip.mqtt {Section(used)}" : ""));
        await using var rig = await MqttRig.StartAsync(settings, "mqtts");
        using var expected = X509CertificateLoader.LoadCertificateFromFile(used.Certificate);
        using var tcp = new TcpClient(rig.Address.Host, rig.Address.Port);
        await using var tls = new SslStream(
            tcp.GetStream(), false, (_, shown, _, _) => expected.Equals(shown));

        await tls.AuthenticateAsClientAsync("localhost");

        Assert.Equal("Tls12", $"{tls.SslProtocol}");

        static string Section((string Certificate, string Key) files) =>
            $"{{ certificate = \"{files.Certificate}\", certificate-key = \"{files.Key}\" }}"
                .Replace('\\', '/');
    }

    private static MqttOptions WithoutLists(MqttOptions options) =>
        options with { Listen = [], AllowedOrigins = [], MemoryFilters = [], RequestTopics = [] };

    private static KeyRow Row(
        string key, string value, string expected,
        Func<MqttRig, MqttRig.Client, Task<string>> observe) =>
        new($"mqtt.{key}", value, expected, async settings =>
        {
            await using var rig = await MqttRig.StartAsync(settings);
            return await observe(rig, await rig.ConnectAsync());
        });

    private static async Task<string> StatusOfAsync(MqttRig rig, string path)
    {
        using var response = await rig.Api.Client().GetAsync(path);
        return $"{response.StatusCode}";
    }

    private static async Task<string> SubscribeTwiceAsync(MqttRig.Client client, string prefix)
    {
        await client.SubscribeAsync($"{prefix}a");
        return await client.SubscribeAsync($"{prefix}b");
    }

    private static async Task<string> OpenFromPageAsync(Settings settings)
    {
        await using var rig = await MqttRig.StartAsync(settings, "ws");
        using var socket = new ClientWebSocket { Options = { Proxy = null } };
        socket.Options.AddSubProtocol("mqtt");
        socket.Options.SetRequestHeader("Origin", "https://wall.example");
        await socket.ConnectAsync(rig.Address, default);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        byte[] connect = [0x10, 12, 0, 4, .. "MQTT"u8, 4, 2, 0, 0, 0, 0];
        var answer = new byte[4];
        await stream.WriteAsync(connect);
        await stream.ReadExactlyAsync(answer);
        return $"CONNACK {answer[^1]}";
    }

    private Settings Load(string line) => KeyBehaviourTests.Load(_folder, line);
}
