using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Tests;
using static Gossip.Mqtt.Tests.AccessRig;

namespace Gossip.Mqtt.Tests;

/// <summary>How the files for access combine with queues, origins and each other.</summary>
[Slow]
public sealed class AccessEdgeTests
{
    private readonly X509Certificate2 _server = TestAuthority.Issue(null, "CN=localhost");

    [Theory]
    [InlineData(1, false)]
    [InlineData(20, false)]
    [InlineData(1, true)]
    public async Task The_rights_at_delivery_decide_what_a_client_gets_from_its_offline_queue(
        int forbidden, bool gainsRight)
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            AllowAnonymous = true,
            AclFile = rig.Write("acl", "topic write #\ntopic read own"),
            MaxQueueBytes = 1024,
        });
        await (await rig.Brokers.SubscriberAsync(0, "away", "#")).DisconnectAsync();
        var publisher = await rig.Brokers.ConnectAsync(0, "publisher");
        await publisher.PublishAsync("own", "first");
        await publisher.PublishAllAsync("other", Enumerable.Repeat("secret", forbidden));
        await publisher.PublishAsync("own", "last");
        await Brokers.UntilAsync(async () =>
        {
            var record = await rig.Listener.Parts.Records.FindAsync(new("", "away"), default);
            var (start, _) = await rig.Listener.Parts.Queues.FindStartAsync(record!, default);
            return start.Shortcut?.RemoveCopies()?.Count >= 2;
        });
        if (gainsRight)
        {
            rig.Write("acl", "topic #");
            rig.Reload();
        }

        var back = await rig.Brokers.ConnectAsync(0, "away");

        await back.ExpectTextsAsync(gainsRight ? ["first", "secret", "last"] : ["first", "last"]);
    }

    [Fact]
    public async Task A_shared_message_goes_to_a_member_that_may_read_it()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            AllowAnonymous = true,
            AclFile = rig.Write("acl", "topic write #\npattern read jobs/%c"),
        });
        await rig.Brokers.SubscriberAsync(0, "a", "$share/team/jobs/+");
        var reader = await rig.Brokers.SubscriberAsync(0, "b", "$share/team/jobs/+");
        var publisher = await rig.Brokers.ConnectAsync(0, "publisher");

        foreach (var text in new[] { "1", "2", "3", "4" })
        {
            await publisher.PublishAsync("jobs/b", text);
            await reader.ExpectTextsAsync(text);
        }
    }

    [Fact]
    public async Task A_shared_message_waits_for_an_unverified_user_only_until_it_returns()
    {
        const string Filter = "$share/team/jobs/+";
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["127.0.0.1:0?password-file="],
            AllowAnonymous = true,
            AclFile = rig.Write("acl", "topic write #\ntopic read jobs/a\nuser admin\ntopic #"),
        });
        await rig.Brokers.SubscriberAsync(0, "present", Filter);
        await (await rig.Brokers.SubscriberAsync(0, "away", Filter)).DisconnectAsync();
        await Brokers.UntilAsync(
            () => rig.Listener.Parts.Directory.Find(new("", "away")) is { IsOpen: false });

        await rig.Brokers.PublishAsync(0, "jobs/b", "only for admin");

        await Brokers.UntilAsync(() => rig.Logs.With("for the absent MQTT client away") is [_]);
        Assert.Equal(0, rig.Listener.Status().SharedMessagesDropped);
        await rig.Brokers.ConnectAsync(0, "away");
        await Brokers.UntilAsync(() => rig.Logs.With("dropped a message to 'jobs/b'") is [_]);
        Assert.Equal(1, rig.Listener.Status().SharedMessagesDropped);
    }

    [Fact]
    public async Task A_shared_message_is_kept_while_another_node_with_members_does_not_answer()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var relay = new SharedRelay(brokers[0].Parts.Context, "mqtt.clients");
        var message = new Publication("jobs/b", default, new Dictionary<string, string>());
        var silent = new GroupWorkerStatus("other+relay", "other", "active", 1);

        var isHandled = await relay.OfferAsync([silent], "$share/team/#", "id", message, default);

        Assert.False(isHandled);
    }

    [Fact]
    public async Task A_TLS_client_that_is_dismissed_while_it_waits_gets_the_closing_notice()
    {
        const int AlertRecord = 0x15;
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Listen = ["mqtts://127.0.0.1:0"],
            Tls = () => new() { ServerCertificate = _server },
            MaxConnections = 1,
            Authenticate = (_, _) =>
            {
                asked.SetResult();
                return new(new TaskCompletionSource<MqttAccess?>().Task);
            },
        });
        using var socket = new TcpClient(AddressFamily.InterNetwork);
        await socket.ConnectAsync(IPAddress.Loopback, brokers[0].Addresses[0].Port);
        await using var tls = new SslStream(socket.GetStream());

        // Version 1.3 would hide the type of a record.
#pragma warning disable CA5398
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls12,
            RemoteCertificateValidationCallback = (_, shown, _, _) => _server.Equals(shown),
        });
#pragma warning restore CA5398
        await tls.WriteAsync((byte[])[0x10, 13, 0, 4, .. "MQTT"u8, 4, 2, 0, 0, 0, 1, (byte)'a']);
        await asked.Task.WaitAsync(Brokers.Patience);

        // So many can wait, and the oldest is dismissed.
        for (var others = 0; others < 64; others++)
        {
            await brokers.OpenAsync(0);
        }

        var record = new byte[1];
        await socket.GetStream().ReadExactlyAsync(record).AsTask().WaitAsync(Brokers.Patience);
        Assert.Equal(AlertRecord, record[0]);
    }

    [Fact]
    public async Task Over_TLS_an_anonymous_device_can_send_the_listener_as_its_origin()
    {
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["wss://127.0.0.1:0"],
            Tls = () => new SslServerAuthenticationOptions { ServerCertificate = _server },
        });
        using TlsDevice device = new(_server), page = new(_server) { Origin = "https://a.example" };

        Assert.Equal(0, await device.ConnectAsync(rig.Listener.Addresses[0]));
        Assert.Equal(0x87, await page.ConnectAsync(rig.Listener.Addresses[0]));
    }

    [Fact]
    public async Task A_parser_that_fails_causes_a_problem_and_does_not_hold_up_other_files()
    {
        var root = TestAuthority.CreateRoot("CN=Root");
        var odd = root.Issue("CN=Odd", extension: new("2.5.29.19", [5, 0], critical: false));
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["127.0.0.1:0", "mqtts://127.0.0.1:0"],
            Tls = () => new SslServerAuthenticationOptions { ServerCertificate = _server },
            PasswordFile = rig.Write("passwords", LineOf("ann")),
            ClientCertificate = MqttClientCertificate.Name,
            ClientAuthority = rig.Write("authority", root.ExportCertificatePem()),
            ClientRevocations = rig.Write("lists", root.Revoke()),
        });
        var ann = await rig.UserAsync("ann");

        rig.Write("passwords", LineOf("bob"));
        rig.Write("authority", $"{odd.ExportCertificatePem()}\n{root.ExportCertificatePem()}");
        rig.Reload(looks: 3);

        await ann.ExpectDisconnectAsync(0x87);
        Assert.Matches("cannot be parsed", Assert.Single(rig.Listener.Status().Problems));
    }

    [Fact]
    public async Task Plaintext_beside_anonymous_clients_causes_a_warning()
    {
        await using var rig = new AccessRig();
        var options = new MqttOptions
        {
            Listen = ["0.0.0.0:1883"],
            AllowPlaintext = true,
            AllowAnonymous = true,
            Authenticate = (_, _) => new(new MqttAccess("")),
        };

        _ = new AccessControl(options, TimeProvider.System, rig.Logs);

        Assert.Single(rig.Logs.With("travel unencrypted"));
    }

    [Fact]
    [Row("G53")]
    public async Task An_unused_authority_is_refused_until_an_address_asks_for_certificates()
    {
        await using var rig = new AccessRig();
        var root = TestAuthority.CreateRoot("CN=Root");
        var options = Brokers.Defaults with
        {
            ClientAuthority = rig.Write("authority", root.ExportCertificatePem()),
        };

        Assert.Matches(
            "^ClientAuthority is used by no address.*Set ClientCertificate and use mqtts://",
            Assert.Single(options.Validate()));

        await rig.StartAsync(options with
        {
            Listen = ["mqtts://127.0.0.1:0"],
            Tls = () => new SslServerAuthenticationOptions { ServerCertificate = _server },
            ClientCertificate = MqttClientCertificate.Required,
        });
        Assert.Empty(rig.Listener.Status().Problems);
    }
}
