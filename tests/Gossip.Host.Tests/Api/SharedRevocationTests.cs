using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Host.Tests.Mqtt;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>Processes with a copy of the token file each, of which only one is changed.</summary>
[Row("G53")]
[Slow]
public sealed class SharedRevocationTests : IDisposable
{
    private const string Refused = "BadUserNameOrPassword";

    private static readonly string Topic = SystemTopic.RevokedTokens.Value;

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-").FullName;
    private readonly List<IDisposable> _owned = [];

    public SharedRevocationTests() => PrivateFile.Write(
        PathOf("secret"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)),
        replaces: false);

    public void Dispose()
    {
        _owned.ForEach(one => one.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_revoked_token_loses_its_connections_at_a_member_and_its_name_is_free()
    {
        var (pump, admin) = (await CreateAsync("pump"), await CreateAsync("admin"));
        var a = await StartAsync("a");
        var b = await StartAsync("b", a);
        var device = await ConnectAsync(b, pump);
        using var stream = new StreamReader(await ClientOf(b, pump).GetStreamAsync("/events"));

        await RevokeAsync("pump");

        Assert.Equal("NotAuthorized", await device.NextAsync());
        await AssertRefusedAsync(b, pump);
        Assert.Matches(
            "token-unknown", await stream.ReadToEndAsync().WaitAsync(GossipProcess.Deadline));

        // No client can add a revocation, or make the node forget one.
        using var news = new StringContent("news");
        using var forged = await ClientOf(b, admin).PutAsync($"/topics/{Topic}/keys/k", news);
        Assert.Equal((400, "topic-reserved"), await ApiAnswer.ReadAsync(forged));
        using var left = await ClientOf(b, admin).DeleteAsync($"/topics/{Topic}?force=true");
        Assert.Matches("forget its revoked tokens", await left.Content.ReadAsStringAsync());

        var renewed = await CreateAsync("pump");
        File.Move(CopyTokens("new"), PathOf("b.tokens"), overwrite: true);
        await UntilAsync(b, renewed, HttpStatusCode.OK);
        Assert.Equal("Success", (await ConnectAsync(b, renewed)).Result);
        await AssertRefusedAsync(b, pump);
    }

    [Fact]
    public async Task A_member_that_was_offline_never_accepts_a_revoked_token_even_when_alone()
    {
        var (pump, admin) = (await CreateAsync("pump"), await CreateAsync("admin"));
        var a = await StartAsync("a");
        var b = await StartAsync("b", a, hasMqtt: false);
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(b, pump));
        await Task.WhenAll(a.TerminateAsync(), b.TerminateAsync());

        await RevokeAsync("pump");
        a = await StartAsync("a", hasMqtt: false);
        await Cluster.UntilAsync(
            async () => JsonElement
                .Parse(await ClientOf(a, admin).GetStringAsync($"/topics/{Topic}"))
                .GetProperty("payloads").GetInt32() > 0,
            () => "The node has not stored the revocation.");

        // The wait for members must not run out on a slow machine.
        b = await StartAsync("b", a, hasMqtt: false, more: "times.redial-max = 1 m");
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(b, pump));
        await Task.WhenAll(a.KillAsync(), b.KillAsync());

        b = await StartAsync("b", a);
        await AssertRefusedAsync(b, pump);
        Assert.Equal("Success", (await ConnectAsync(b, admin)).Result);
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task A_member_of_the_release_is_left_alone_and_learns_after_its_upgrade(
        string release)
    {
        var (pump, admin) = (await CreateAsync("pump"), await CreateAsync("admin"));
        var a = await StartAsync("a", hasMqtt: false);
        var old = await StartAsync("b", a, hasMqtt: false, """topics = ["*"]""", release);

        await RevokeAsync("pump");
        await UntilAsync(a, pump, HttpStatusCode.Unauthorized);
        using var joined = await ClientOf(a, admin).PostAsync("/topics/news/join", null);
        joined.EnsureSuccessStatusCode();
        await Cluster.UntilAsync(
            async () => (await ClientOf(old, admin).GetStringAsync("/topics"))
                .Contains("news", StringComparison.Ordinal),
            () => "The member has not joined the new topic.");
        Assert.DoesNotMatch(Topic, await ClientOf(old, admin).GetStringAsync("/topics"));
        Assert.Equal(0, await old.TerminateAsync());

        var b = await StartAsync("b", a, hasMqtt: false);
        await UntilAsync(b, pump, HttpStatusCode.Unauthorized);

        // A rollback opens the store with the topic, and the file with the comment.
        await a.TerminateAsync();
        a = await StartAsync("a", b, hasMqtt: false, build: release);
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(a, admin));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(a, pump));
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private async Task<string> CreateAsync(string name) => (await InProcess.RunAsync(
        "token", "create", "--tokens", PathOf("a.tokens"), "--name", name,
        "--scope", "read,publish,admin,mqtt", "--mqtt-publish", "#")).Output.Trim();

    private async Task RevokeAsync(string name) => Assert.Equal(0,
        (await InProcess.RunAsync("token", "revoke", name, "--tokens", PathOf("a.tokens"))).Code);

    private string CopyTokens(string node)
    {
        var path = PathOf($"{node}.tokens");
        if (!File.Exists(path))
        {
            File.Copy(PathOf("a.tokens"), path);
        }

        return path;
    }

    private async Task<GossipProcess> StartAsync(
        string name, GossipProcess? peer = null, bool hasMqtt = true, string more = "",
        string build = Builds.Current)
    {
        await File.WriteAllTextAsync(PathOf($"{name}.conf"), $$"""
            gossip {
              members-only = on
              member-secret-file = "{{PathOf("secret")}}"
              bootstrap = [{{(peer is null ? "" : $"\"{peer.Listen}\"")}}]
              mqtt.listen = [{{(hasMqtt ? "\"127.0.0.1:0\"" : "")}}]
              mqtt.start-timeout = 1 s
              mqtt.connect-timeout = 1 m
              {{more}}
            }
            """);
        var node = await GossipProcess.StartBuildAsync(Builds.FolderOf(build), TextWriter.Null,
        [
            "seed", "--json", "--config", PathOf($"{name}.conf"), "--data", PathOf(name),
            "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", "--tokens", CopyTokens(name),
        ]);
        _owned.Add(node);
        return node;
    }

    private HttpClient ClientOf(GossipProcess node, string token)
    {
        var client = new HttpClient { BaseAddress = new(node.Api) };
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);

        // Polling creates many clients, whose idle connections would fill the node.
        client.DefaultRequestHeaders.ConnectionClose = true;
        _owned.Add(client);
        return client;
    }

    private async Task<MqttRig.Client> ConnectAsync(GossipProcess node, string token)
    {
        var client = await MqttRig.ConnectAsync(node.Mqtt!, token);
        _owned.Add(client);
        return client;
    }

    private async Task<HttpStatusCode> StatusOfAsync(GossipProcess node, string token)
    {
        using var response = await ClientOf(node, token).GetAsync("/topics");
        return response.StatusCode;
    }

    private Task UntilAsync(GossipProcess node, string token, HttpStatusCode expected) =>
        Cluster.UntilAsync(
            async () => await StatusOfAsync(node, token) == expected,
            () => $"The node does not answer the token with {expected}.");

    private async Task AssertRefusedAsync(GossipProcess node, string token)
    {
        Assert.Equal(Refused, (await ConnectAsync(node, token)).Result);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(node, token));
    }
}
