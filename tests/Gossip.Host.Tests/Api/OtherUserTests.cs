using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Gossip.Host.Configuration;
using Gossip.Host.Tests.Mqtt;
using Gossip.Mqtt;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Api;

/// <summary>What another user of the machine gets from a node that checks no credentials.</summary>
[Row("G53")]
[Slow]
public sealed partial class OtherUserTests : IDisposable
{
    private const string Curl = "setpriv --reuid=65534 --regid=65534 --clear-groups curl -qs";

    // The return codes of MQTT 3.1.1.
    private const int Accepted = 0;
    private const int NotAuthorized = 5;

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-user-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact($"{Curl} --version")]
    public async Task The_API_refuses_another_user_until_the_remedy_is_followed()
    {
        using var shell = new Shell();
        var (data, tokens) = (Path.Combine(_folder, "data"), Path.Combine(_folder, "tokens"));
        string refusal;
        using (var node = await GossipProcess.StartNodeAsync(data))
        {
            refusal = await AskAsync($"{node.Api}/status");
            Assert.Matches("user-refused.* 403$", refusal);
            Assert.Equal(0, (await InProcess.RunAsync("status", "--api", node.Api)).Code);
            await node.TerminateAsync();
        }

        var remedy = Remedy().Match(refusal).Value.Replace("FILE", tokens).Split(' ');
        var token = (await InProcess.RunAsync(remedy)).Output.Trim();
        using var guarded = await GossipProcess.StartNodeAsync(data, "--tokens", tokens);
        Assert.EndsWith(
            " 200", await AskAsync($"{guarded.Api}/status -H 'Authorization: Bearer {token}'"));

        async Task<string> AskAsync(string arguments) => string.Concat(
            await shell.RunAsync($"{Curl} --noproxy '*' -w ' %{{http_code}}\\n' {arguments}"));
    }

    [OtherUserFact]
    public async Task Only_the_probes_and_the_files_of_the_dashboard_are_open_to_another_user()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var other = new HttpClient(OtherUser.CreateHandler()) { BaseAddress = rig.Address };
        string[] closed =
        [
            "GET status", "GET metrics", "GET dashboard/stream", "GET topics/news/stream",
            "POST topics/news/entries", "POST topics/other/join", "GET unknown",
        ];
        foreach (var line in closed)
        {
            Assert.Equal((line, HttpStatusCode.Forbidden), (line, await AskAsync(line)));
        }

        foreach (var line in new[] { "GET healthz", "GET readyz", "GET dashboard/" })
        {
            Assert.Equal((line, HttpStatusCode.OK), (line, await AskAsync(line)));
        }

        // The details of a probe can name topics.
        await rig.Server.BeginStopAsync();
        using var own = await rig.Client().GetAsync("readyz");
        using var foreign = await other.GetAsync("readyz");
        Assert.DoesNotContain("[]", await own.Content.ReadAsStringAsync());
        Assert.Contains("[]", await foreign.Content.ReadAsStringAsync());

        async Task<HttpStatusCode> AskAsync(string line)
        {
            using var request = new HttpRequestMessage(new(line.Split(' ')[0]), line.Split(' ')[1]);
            using var answer =
                await other.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            return answer.StatusCode;
        }
    }

    [OtherUserFact]
    public async Task The_commands_MQTT_listener_refuses_another_user_until_a_setting_admits_it()
    {
        var passwords = Path.Combine(_folder, "passwords");
        await File.WriteAllTextAsync(
            passwords, $"a:$6$AAAA${Convert.ToBase64String(SHA512.HashData("b\0\0\0"u8))}\n");
        (MqttSettings Settings, string Scheme, int Code)[] cases =
        [
            (new(), "mqtt", NotAuthorized),
            (new(), "ws", NotAuthorized),
            (new() { AllowAnonymous = true }, "ws", Accepted),
            (new() { PasswordFile = passwords }, "mqtt", Accepted),
        ];
        foreach (var (mqtt, scheme, code) in cases)
        {
            await using var rig =
                await MqttRig.StartAsync(new(new(), "127.0.0.1:0") { Mqtt = mqtt }, scheme);
            Assert.Equal(code, await ConnectAsync(rig.Address, isOwn: false));
            Assert.Equal(Accepted, await ConnectAsync(rig.Address, isOwn: true));
        }
    }

    [OtherUserFact]
    public async Task An_applications_MQTT_listener_refuses_another_user_without_a_callback()
    {
        var plain = new MqttOptions { Listen = ["127.0.0.1:0"] };
        var checking = plain with { Authenticate = (_, _) => new(new MqttAccess("a")) };
        foreach (var (options, code) in new[] { (plain, NotAuthorized), (checking, Accepted) })
        {
            await using var rig = await ApiRig.StartAsync(new());
            await using var listener = await MqttListener.StartAsync(
                rig.Node, options, NullLoggerFactory.Instance, TimeProvider.System, default);
            Assert.Equal(code, await ConnectAsync(listener.Addresses[0], isOwn: false));
        }
    }

    /// <summary>Sends CONNECT with the user a and the password b, and returns the answer.</summary>
    private static async Task<int> ConnectAsync(Uri address, bool isOwn)
    {
        using var http = new HttpClient(isOwn ? new() : OtherUser.CreateHandler());
        await using var stream = address.Scheme == "ws"
            ? await OpenWebSocketAsync(address, http)
            : await OpenAsync(address, isOwn);
        var connect = Convert.FromHexString("101300044D51545404C20000000163000161000162");
        await stream.WriteAsync(connect);
        var answer = new byte[4];
        await stream.ReadExactlyAsync(answer).AsTask().WaitAsync(GossipProcess.Deadline);
        return answer[3];
    }

    private static async Task<Stream> OpenAsync(Uri address, bool isOwn)
    {
        var socket = isOwn
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : OtherUser.CreateSocket(AddressFamily.InterNetwork);
        await socket.ConnectAsync(IPAddress.Loopback, address.Port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<Stream> OpenWebSocketAsync(Uri address, HttpClient http)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("mqtt");
        await socket.ConnectAsync(address, http, default);
        return WebSocketStream.Create(socket, WebSocketMessageType.Binary, ownsWebSocket: true);
    }

    [GeneratedRegex("token create .*? FILE")]
    private static partial Regex Remedy();
}
