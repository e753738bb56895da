using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Node;

/// <summary>Gives a node's process more connections than it can have open files.</summary>
[Slow]
public sealed class OpenFileLimitTests : IDisposable
{
    private const int Limit = 1024;
    private const string NeedsPrlimit = "prlimit --nofile=4096 true";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-files-").FullName;
    private readonly List<IDisposable> _connections = [];
    private readonly StringWriter _log = new();
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan });

    public void Dispose()
    {
        CloseConnections();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [ShellFact(NeedsPrlimit)]
    public async Task MQTT_clients_leave_room_for_peers_the_health_check_and_the_store()
    {
        using var node = await StartAsync("--mqtt", "127.0.0.1:0");
        using var first = new PlainMqttClient("first");
        Assert.True(await first.TryConnectAsync(node.Mqtt!));

        var admitted = 0;
        for (var i = 0; i < Limit; i++)
        {
            admitted += await TryConnectClientAsync(node) ? 1 : 0;
        }

        Assert.InRange(admitted, Limit / 4, Limit * 3 / 4);
        await WaitForShortageAsync(node, node.Mqtt!, "mqtt");
        using var probe = new HttpClient();
        using var ready = await probe.GetAsync($"{node.Api}/readyz");
        Assert.True(ready.IsSuccessStatusCode);
        await first.PublishAsync("a/b", "stored"u8).WaitAsync(GossipProcess.Deadline);
        using var peer = await GossipProcess.StartNodeAsync(
            Path.Combine(_folder, "peer"), "--bootstrap", node.Listen, "--topic", "news");
        using var copied = await _http.PostAsync(
            $"{node.Api}/topics/news/entries?acks=peers(1)&acks-timeout=90s",
            new StringContent("copied"));
        Assert.Equal((200, ""), await ApiAnswer.ReadAsync(copied));

        await EndShortageAsync(node);
        Assert.True(await TryConnectClientAsync(node));
        Assert.Equal(0, await node.TerminateAsync());
        Assert.Matches($"connections-max is 20000, but .* {Limit} open files", $"{_log}");
    }

    [ShellFact(NeedsPrlimit)]
    public async Task Every_listener_refuses_a_burst_and_reports_it_until_it_ends()
    {
        var (certificate, key) = ApiRig.Certificate(_folder);
        string[] schemes = ["mqtt", "mqtts", "ws", "wss"];
        var addresses = schemes.Select(scheme => $"{scheme}://{Ports.FindAddress()}").ToList();

        // No other limit and no timeout may close the silent connections.
        var config = Path.Combine(_folder, "node.conf");
        await File.WriteAllTextAsync(config, $$"""
            gossip {
              mqtt { certificate = "{{certificate}}", certificate-key = "{{key}}" }
              mqtt.listen = ["{{string.Join("\", \"", addresses)}}"]
              mqtt.connect-timeout = 5 m
              sizes.handshakes-max = {{Limit}}
              times.handshake-timeout = 5 m
              http.head-timeout = 5 m
            }
            """);
        using var node = await StartAsync("--config", config);
        (string Address, string Subject)[] listeners =
        [
            .. addresses.Select(address => (address, "mqtt")),
            ($"tcp://{node.Listen}", "peers"), (node.Api, "http"),
        ];

        // This opens the connection through which the test asks while the API is full.
        Assert.Empty(await ReadShortagesAsync(node));
        foreach (var (address, subject) in listeners)
        {
            await Task.WhenAll(Enumerable.Range(0, Limit).Select(_ => ConnectAsync(new(address))));
            await WaitForShortageAsync(node, new(address), subject);
            using var stored = await _http.PostAsync(
                $"{node.Api}/topics/news/entries", new StringContent(subject));
            Assert.Equal((200, ""), await ApiAnswer.ReadAsync(stored));
            await EndShortageAsync(node);
        }

        Assert.Equal(0, await node.TerminateAsync());
    }

    private Task<GossipProcess> StartAsync(params string[] more) => GossipProcess.StartBuildAsync(
        AppContext.BaseDirectory, _log,
        [
            "seed", "--json", "--data", Path.Combine(_folder, "node"), "--topic", "news",
            "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", .. more,
        ],
        openFilesMax: Limit);

    private Task<bool> TryConnectClientAsync(GossipProcess node)
    {
        var client = new PlainMqttClient($"client-{_connections.Count}");
        _connections.Add(client);
        return client.TryConnectAsync(node.Mqtt!).WaitAsync(GossipProcess.Deadline);
    }

    private Task ConnectAsync(Uri address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        _connections.Add(socket);
        return socket.ConnectAsync(address.Host, address.Port);
    }

    /// <summary>Keeps connecting, because the node has room again when it closes a file.</summary>
    private Task WaitForShortageAsync(GossipProcess node, Uri address, string subject) =>
        Cluster.UntilAsync(
            async () =>
            {
                await ConnectAsync(address);
                return await ReadShortagesAsync(node) is [var only] && only == subject;
            },
            () => $"The node reports no shortage at {address}.");

    private Task EndShortageAsync(GossipProcess node)
    {
        CloseConnections();
        return Cluster.UntilAsync(
            async () => await ReadShortagesAsync(node) is [], () => "The problem has not ended.");
    }

    private async Task<string[]> ReadShortagesAsync(GossipProcess node)
    {
        var status = JsonNode.Parse(await _http.GetStringAsync($"{node.Api}/status"))!;
        return
        [
            .. from problem in status["problems"]!.AsArray()
               where $"{problem["code"]}" == "file-descriptors-low"
               select $"{problem["subject"]}",
        ];
    }

    private void CloseConnections()
    {
        _connections.ForEach(connection => connection.Dispose());
        _connections.Clear();
    }
}
