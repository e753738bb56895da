using Gossip.Actors.Storage;
using Gossip.Tests;
using MQTTnet.Formatter;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Lets the same devices use a real Mosquitto and the node that was imported from it.
/// </summary>
[Slow]
public sealed class SameClientsTests : IDisposable
{
    private const int Passwords = 0;
    private const int Guests = 1;
    private const int WebSocket = 2;
    private const int CommonName = 3;
    private const int Subject = 4;
    private const int Both = 5;

    private const string Acl = """
        topic read public/#

        user admin
        topic #
        topic read $SYS/#

        user alice
        topic readwrite plant/#
        topic deny plant/secret
        topic read sensors/+/temperature

        user CN=meter,O=Plant
        topic write plant/power

        pattern write sensors/%u/#
        pattern read commands/%u
        pattern readwrite clients/%c
        pattern read done
        """;

    private static readonly string[] Schemes = ["mqtt", "mqtt", "ws", "mqtts", "mqtts", "mqtts"];

    private static readonly string[] Names =
    [
        "public/news", "plant/power", "plant/secret", "sensors/pump-7/temperature",
        "sensors/valve/temperature", "commands/pump-7", "commands/valve", "clients/guest",
        "clients/pump",
    ];

    private static readonly Device Admin = new("admin", Passwords, "admin", "admin-secret");

    private readonly Shell _shell = new();
    private readonly DeviceCertificates _authority = new("CN=Devices");

    [ShellFact(MosquittoShell.Probe)]
    [Row("G37")]
    public async Task The_same_clients_connect_and_publish_and_receive_the_same_names()
    {
        var devices = CreateDevices();
        var ports = Ports.Find(2 * Schemes.Length);
        var mosquitto = AddressesOn(ports[..Schemes.Length]);
        var gossip = AddressesOn(ports[Schemes.Length..]);
        await StartMosquittoAsync(mosquitto);
        await RetainAsync(mosquitto);

        using var node = await ImportAndStartAsync(mosquitto, gossip);
        var expected = await ObserveAsync(devices, mosquitto);
        var actual = await ObserveAsync(devices, gossip);

        Assert.Equal(string.Join('\n', expected), string.Join('\n', actual));
        Assert.Equal(
            devices.Select(device => device.Id).Where(id => id.StartsWith('x')).Order(),
            actual.Where(fact => fact.EndsWith(" is refused", StringComparison.Ordinal))
                .Select(fact => fact.Split(' ')[0]).Order());
        string[] granted =
        [
            "admin gets sensors/pump-7/temperature from pump", "admin gets clients/pump from pump",
            "admin gets sensors/valve/temperature from valve", "admin gets plant/power from meter",
            "alice gets plant/power from before (retained)", "guest gets public/news from admin",
            "valve gets commands/valve from admin", "browser gets plant/power from admin",
        ];
        string[] refused =
        [
            "admin gets sensors/valve/temperature from pump", "admin gets plant/secret from alice",
            "alice gets plant/secret from before (retained)", "admin gets public/news from guest",
            "valve gets commands/pump-7 from admin",
        ];
        Assert.Empty(granted.Except(actual));
        Assert.Empty(refused.Intersect(actual));
    }

    public void Dispose() => _shell.Dispose();

    private static Uri[] AddressesOn(int[] ports) =>
        [.. Schemes.Zip(ports, (scheme, port) => new Uri($"{scheme}://127.0.0.1:{port}"))];

    private static async Task RetainAsync(Uri[] listeners)
    {
        using var admin = (await Admin.ConnectAsync(listeners))!;
        foreach (var name in Names)
        {
            await admin.PublishAsync(name, "before", retain: true);
        }
    }

    /// <summary>Returns who is refused, what the others can publish, and what they get.</summary>
    private static async Task<string[]> ObserveAsync(Device[] devices, Uri[] listeners)
    {
        using var admin = (await Admin.ConnectAsync(listeners))!;
        await admin.SubscribeAsync();
        List<string> facts = [];
        Dictionary<string, Device.Connection> subscribers = [];
        foreach (var device in devices)
        {
            if (await PublishAllAsync(device, listeners) is { } connection)
            {
                subscribers.Add(device.Id, connection);
            }
            else
            {
                facts.Add($"{device.Id} is refused");
            }
        }

        await Task.WhenAll(subscribers.Values.Select(subscriber => subscriber.SubscribeAsync()));
        foreach (var name in Names.Append(Device.LastName))
        {
            await admin.PublishAsync(name, Admin.Id);
        }

        foreach (var (id, connection) in subscribers.Append(new(Admin.Id, admin)))
        {
            facts.AddRange((await connection.ReceiveAsync()).Select(got => $"{id} gets {got}"));
        }

        subscribers.Values.ToList().ForEach(connection => connection.Dispose());
        return [.. facts.Order(StringComparer.Ordinal)];
    }

    /// <summary>A broker may close the connection to refuse a message of MQTT 3.1.1.</summary>
    private static async Task<Device.Connection?> PublishAllAsync(Device device, Uri[] listeners)
    {
        var connection = await device.ConnectAsync(listeners);
        foreach (var name in Names)
        {
            if (connection is not null && !await connection.PublishAsync(name, device.Id))
            {
                connection.Dispose();
                connection = await device.ConnectAsync(listeners);
            }
        }

        return connection;
    }

    /// <summary>The ids of those that must be refused begin with x.</summary>
    private Device[] CreateDevices()
    {
        var valve = _authority.Issue("CN=valve, O=Plant");
        var revoked = _authority.Issue("CN=pump-7", isRevoked: true);
        var forged = new DeviceCertificates("CN=Devices").Issue("CN=admin");
        return
        [
            new("alice", Passwords, "alice", "alice-secret"),
            new("pump", Passwords, "pump-7", "pump-secret") { Version = MqttProtocolVersion.V311 },
            new("x-wrong-password", Passwords, "alice", "pump-secret"),
            new("x-unknown-user", Passwords, "mallory", "alice-secret"),
            new("x-anonymous", Passwords),
            new("guest", Guests),
            new("x-wrong-guest", Guests, "alice", "wrong"),
            new("browser", WebSocket, "alice", "alice-secret"),
            new("x-anonymous-browser", WebSocket),
            new("valve", CommonName, "admin", "ignored") { Certificate = valve },
            new("x-revoked", CommonName) { Certificate = revoked },
            new("x-forged", CommonName) { Certificate = forged },
            new("x-no-certificate", CommonName, "alice", "alice-secret"),
            new("meter", Subject) { Certificate = _authority.Issue("CN=meter, O=Plant") },
            new("laptop", Both, "alice", "alice-secret") { Certificate = valve },
            new("x-no-password", Both) { Certificate = valve },
            new("x-revoked-laptop", Both, "alice", "alice-secret") { Certificate = revoked },
        ];
    }

    private async Task StartMosquittoAsync(Uri[] listeners)
    {
        var (certificate, key) = MqttRig.WriteCertificate(_shell.Folder);
        var acl = $"acl_file {Write("acl", Acl)}";
        var passwords = $"password_file {Write("passwords", "")}\n{acl}";
        var tls = $"""
            certfile {certificate}
            keyfile {key}
            cafile {Write("authority.crt", _authority.AuthorityPem)}
            crlfile {Write("revoked.crl", _authority.RevocationsPem)}
            require_certificate true
            """;
        string[] settings =
        [
            passwords,
            $"{passwords}\nallow_anonymous true",
            $"{passwords}\nprotocol websockets\nsocket_domain ipv4",
            $"{tls}\n{acl}\nuse_identity_as_username true",
            $"{tls}\n{acl}\nuse_subject_as_username true",
            $"{tls}\n{passwords}",
        ];
        foreach (var (address, text) in listeners.Zip(settings))
        {
            Write($"conf.d/{address.Port}.conf", $"listener {address.Port} 127.0.0.1\n{text}");
        }

        Write("mosquitto.conf", $"""
            user {Environment.UserName}
            set_tcp_nodelay true
            sys_interval 1
            per_listener_settings true
            include_dir {_shell.Folder}/conf.d
            """);
        await _shell.RunAsync($"""
            {MosquittoShell.Service}
            mosquitto_passwd -b passwords admin admin-secret
            mosquitto_passwd -b passwords alice alice-secret
            mosquitto_passwd -H sha512 -b passwords pump-7 pump-secret
            systemctl start mosquitto
            """);
    }

    /// <summary>Only the ports are changed, because both brokers run on one machine.</summary>
    private async Task<GossipProcess> ImportAndStartAsync(Uri[] mosquitto, Uri[] gossip)
    {
        var import = await InProcess.RunAsync("mqtt", "import", $"{_shell.Folder}/mosquitto.conf");
        Assert.True(import.Code == 0, import.Error);
        var text = mosquitto.Zip(gossip).Aggregate(
            import.Output.Replace("./gossip-data", _shell.Folder, StringComparison.Ordinal),
            (all, pair) => all.Replace(
                $":{pair.First.Port}", $":{pair.Second.Port}", StringComparison.Ordinal));
        var token = $"{_shell.Folder}/operator.token";
        await InProcess.RunAsync(
            "token", "create", "--scope", "read,publish,admin", "--out", token,
            "--tokens", $"{_shell.Folder}/api.tokens");
        var node = await GossipProcess.StartNodeAsync(
            $"{_shell.Folder}/data", "--config",
            Write("node.conf", $"{text}gossip.mqtt.start-timeout = 100 ms"));
        var copy = await InProcess.RunAsync(
            "mqtt", "retained", "copy", $"mqtt://127.0.0.1:{mosquitto[Passwords].Port}",
            "--user", Admin.User!, "--password-file", Write("admin.password", Admin.Password!),
            "--api", node.Api, "--token-file", token);
        if (copy.Code != 0)
        {
            node.Dispose();
            Assert.Fail(copy.Error);
        }

        return node;
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_shell.Folder, name);
        PrivateFile.Write(path, text is "" ? "" : $"{text}\n", replaces: false);
        return path;
    }
}
