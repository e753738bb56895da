using Gossip.Host.Configuration;
using Gossip.Host.Tests.Api;
using Gossip.Mqtt;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Mqtt;

/// <summary><c>gossip mqtt clients</c>, and the routes behind it.</summary>
[Slow]
public sealed class MqttClientsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    private string Tokens => Path.Combine(_folder, "api.tokens");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("..", "..")]
    [InlineData("a/b?c=%2F&d+ #\u001b[2J\n", @"a/b?c=%2F&d+ #\x1b[2J\x0a")]
    public async Task The_commands_list_show_disconnect_and_delete_any_id(string id, string printed)
    {
        await using var rig = await MqttRig.StartAsync(new Settings(new(), ""));
        var client = await rig.ConnectAsync(id: id, sessionSeconds: 600);
        await client.SubscribeAsync("commands/#");

        var listed = await RunAsync(rig.Api, 0, "--wide");
        var shown = await RunAsync(rig.Api, 0, "show", id);
        var disconnected = await RunAsync(rig.Api, 0, "disconnect", id, "--user", "");

        Assert.Matches("ID +USER +STATE +NODE +ADDRESS +SINCE +SUBSCRIPTIONS +WAITING\n", listed);
        Assert.StartsWith(printed, listed.Split('\n')[1], StringComparison.Ordinal);
        Assert.Matches(@" - +connected +\S+ +127\.0\.0\.1:\d+ +\S+Z +1 +0\n$", listed);
        Assert.Matches("(?s)MQTT 5\n.* 1 h\n.* 10 m\n.*1  commands/#\n$", shown);
        Assert.Equal($"disconnected {printed}\n", disconnected);
        Assert.Equal("AdministrativeAction", await client.NextAsync());
        Assert.Equal($"{printed} is not connected\n", await RunAsync(rig.Api, 1, "disconnect", id));
        Assert.Matches("\"total\":1", await RunAsync(rig.Api, 0, "--state", "absent", "--json"));
        Assert.Matches("\"total\":0", await RunAsync(rig.Api, 0, "list", "--search=z", "--json"));
        await RunAsync(rig.Api, 0, "delete-session", id);
        Assert.Matches("mqtt-client-unknown", await RunAsync(rig.Api, 4, "show", id, "--json"));
    }

    [Fact]
    public async Task The_list_has_every_client_of_several_pages_once()
    {
        await using var api = await ApiRig.StartAsync(new());
        await using var listener = await MqttListener.StartAsync(
            api.Node, new() { Listen = ["127.0.0.1:0"], StartTimeout = TimeSpan.Zero });
        string[] ids = [.. Enumerable.Range(0, 1002).Select(i => $"{i:d4}")];
        var absent = ids.Select(id => new SessionRecord(new("", id), 1, 1)
        {
            DisconnectedAt = listener.Parts.Context.Now,
            Expiry = TimeSpan.FromHours(1),
        });
        await listener.Parts.Records.SaveAsync(absent, default);
        await Cluster.UntilAsync(
            () => Task.FromResult(listener.ListClients().Total == ids.Length),
            () => "The sessions are not listed.");

        var lines = (await RunAsync(api, 0)).TrimEnd().Split('\n');

        Assert.Equal(ids, lines.Skip(1).Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task A_later_page_has_the_present_clients_and_does_not_count_them_again()
    {
        await using var rig = await MqttRig.StartAsync(new Settings(new(), ""));
        var listener = rig.Api.Node.Mqtt.Listeners.Single();
        await ConnectAsync(rig, "a:1", "c");
        var first = listener.ListClients(new() { Limit = 1 });
        await listener.DeleteSessionAsync("a:1");
        await ConnectAsync(rig, "b", "d");

        var second = listener.ListClients(new() { After = first.Next });

        Assert.Equal(["b", "c", "d"], second.Clients.Select(client => client.Id));
        Assert.Equal((2, null), (second.Total, second.Next));
    }

    [Fact]
    public async Task A_page_begins_only_after_another_page()
    {
        await using var rig = await MqttRig.StartAsync(new Settings(new(), ""));
        await ConnectAsync(rig, "a", "b");
        var http = rig.Api.Client();

        Assert.Matches(
            """^{"clients":\[{"id":"b".*"total":2""",
            await http.GetStringAsync("/mqtt/clients?next=2:a"));
        foreach (var next in new[] { "a", "null", "x:a", "-1:a", "2:", "2:a:b" })
        {
            using var response = await http.GetAsync($"/mqtt/clients?next={next}");
            Assert.Equal((400, "cursor-invalid"), await ApiAnswer.ReadAsync(response));
        }
    }

    [Fact]
    public async Task A_node_without_a_listener_or_with_several_says_so()
    {
        await using var api = await ApiRig.StartAsync(new());
        var options = new MqttOptions { Listen = ["127.0.0.1:0"], StartTimeout = TimeSpan.Zero };
        Assert.Matches("runs no MQTT listener", await RunAsync(api, 4));

        await using var first = await MqttListener.StartAsync(api.Node, options);
        await using var second = await MqttListener.StartAsync(
            api.Node, options with { Topic = "plant", ClientsTopic = "plant.clients" });

        Assert.Matches("topics: mqtt, plant", await RunAsync(api, 2));
        Assert.Matches("no MQTT listener for 'x'", await RunAsync(api, 4, "--topic", "x"));
        await RunAsync(api, 0, "--topic", "plant");
        await second.DisposeAsync();
        await RunAsync(api, 0);
        foreach (var path in new[] { "client", "client?id=a&id=b", "clients?state=asleep" })
        {
            using var response = await api.Client().GetAsync($"/mqtt/{path}");
            Assert.Equal((400, "query-invalid"), await ApiAnswer.ReadAsync(response));
        }
    }

    [Fact]
    public async Task Looking_needs_view_acting_needs_admin_and_both_need_all_topics()
    {
        (string Token, int List, int Disconnect)[] cases =
        [
            (await CreateTokenAsync("--scope", "view"), 200, 403),
            (await CreateTokenAsync("--scope", "admin"), 403, 404),
            (await CreateTokenAsync("--scope", "mqtt", "--mqtt-publish", "#"), 403, 403),
            (await CreateTokenAsync("--scope", "read,admin", "--topic", "mqtt"), 403, 403),
        ];
        await using var rig =
            await MqttRig.StartAsync(new(new(), "") { Http = new() { Tokens = Tokens } });

        foreach (var (token, list, disconnect) in cases)
        {
            var http = rig.Api.Client(token);
            using var listed = await http.GetAsync("/mqtt/clients");
            using var ended = await http.PostAsync("/mqtt/client/disconnect?id=a", null);
            Assert.Equal((list, disconnect), ((int)listed.StatusCode, (int)ended.StatusCode));
        }
    }

    /// <summary>A client is certain to be listed once the listener answers its packets.</summary>
    private static async Task ConnectAsync(MqttRig rig, params string[] ids)
    {
        foreach (var id in ids)
        {
            var client = await rig.ConnectAsync(id: id);
            await client.SubscribeAsync("commands/#");
        }
    }

    private static async Task<string> RunAsync(ApiRig api, int exitCode, params string[] arguments)
    {
        var (code, output, error) = await InProcess.RunAsync(
            ["mqtt", "clients", .. arguments, "--api", api.Server.Address]);
        Assert.True(code == exitCode, $"{code}: {output}{error}");
        return output + error;
    }

    private async Task<string> CreateTokenAsync(params string[] options) =>
        (await InProcess.RunAsync(["token", "create", "--tokens", Tokens, .. options]))
        .Output.Trim();
}
