using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Mqtt.Import;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Settings that would give MQTT clients more access than they seem to.</summary>
[Row("G53")]
[Slow]
public sealed class MqttRefusalTests : IDisposable
{
    private const string Refused = "BadUserNameOrPassword";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    /// <summary>The user of <see cref="MqttRig"/>, with the password "right".</summary>
    private static string User =>
        $"any:$6$AAAA${Convert.ToBase64String(SHA512.HashData("right\0\0\0"u8))}\n";

    private string Config => Path.Combine(_folder, "node.conf");

    private string[] Seed =>
    [
        "seed", "--json", "--config", Config, "--data", Path.Combine(_folder, "data"),
        "--listen", "none", "--api", "127.0.0.1:0",
    ];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_check_and_the_start_refuse_each_mistake_until_its_remedy_is_applied()
    {
        var acl = Write("acl", "user any\ntopic #\ntopic deny \"secret\"\n");
        var files = $"allow-anonymous = on, acl-file = {acl}";
        Configure("127.0.0.1:0", $"{files}, client-authority = a");
        await AssertRefusedAsync("client-authority: is used by no address.*or remove it");

        Configure("127.0.0.1:0", files);
        await AssertRefusedAsync("acl, line 3: This denial has no effect.*Remove them");

        Write("acl", "user any\ntopic #\ntopic deny secret\n");
        await AssertRefusedAsync("nothing verifies user names.*Set mqtt.password-file");

        Configure("127.0.0.1:0?password-file=", files);
        Assert.Equal(0, (await InProcess.RunAsync("check", Config)).Code);

        Configure("127.0.0.1:0", $"{files}, password-file = {Write("users", User)}");
        Assert.Equal(0, (await InProcess.RunAsync("check", Config)).Code);
        using var node = await GossipProcess.StartReadyAsync(Seed);
        using var stranger = await MqttRig.ConnectAsync(node.Mqtt!, null);
        using var user = await MqttRig.ConnectAsync(node.Mqtt!, "right");
        Assert.Equal(Refused, stranger.Result);
        Assert.Equal("Success", await user.PublishAsync("open"));
        Assert.Equal("NotAuthorized", await user.PublishAsync("secret"));
    }

    [Fact]
    public async Task The_check_passes_on_a_machine_that_lacks_the_ACL_file()
    {
        Configure("127.0.0.1:0", "acl-file = missing");

        Assert.Equal(0, (await InProcess.RunAsync("check", Config)).Code);
    }

    [Fact]
    public async Task A_flag_that_would_drop_the_passwords_works_with_the_query_from_the_refusal()
    {
        Write("users", User);
        Configure($"127.0.0.1:1883?password-file={Path.Combine(_folder, "users")}", "");

        var (code, _, error) = await GossipProcess.RunAsync([.. Seed, "--mqtt", "127.0.0.1:0"]);

        Assert.Equal(2, code);
        var query = Regex.Match(MessageOf(error), "Append its query '(.*)' to").Groups[1];
        using var node =
            await GossipProcess.StartReadyAsync([.. Seed, "--mqtt", $"127.0.0.1:0{query}"]);
        using var stranger = await MqttRig.ConnectAsync(node.Mqtt!, null);
        using var user = await MqttRig.ConnectAsync(node.Mqtt!, "right");
        Assert.Equal((Refused, "Success"), (stranger.Result, user.Result));
    }

    [Theory]
    [InlineData("?acl-file=a", "", "127.0.0.1:2", true)]
    [InlineData("?acl-file=a", "http.tokens = t", "0.0.0.0:2", true)]
    [InlineData("?acl-file=a", "mqtt.password-file = p", "127.0.0.1:2", true)]
    [InlineData("?acl-file=a&password-file=p", "", "127.0.0.1:2?password-file=p", true)]
    [InlineData("?allow-anonymous=false", "mqtt.allow-anonymous = on", "127.0.0.1:2", true)]
    [InlineData("?acl-file=a", "mqtt.password-file = p", "0.0.0.0:2?acl-file=b", false)]
    [InlineData("?acl-file=a", "", "127.0.0.1:2?acl-file=", false)]
    [InlineData("?acl-file=a", "", "none", false)]
    [InlineData("?check-origin=false", "", "127.0.0.1:2", false)]
    [InlineData("?acl-file=a&password-file=p", "http.tokens = t", "127.0.0.1:2", false)]
    [InlineData("?allow-anonymous=true", "mqtt.password-file = p", "127.0.0.1:2", false)]
    public void A_flag_or_a_variable_cannot_drop_the_rules_of_an_address(
        string query, string setting, string address, bool isRefused)
    {
        File.WriteAllText(Config, $$"""
            gossip.mqtt { allow-plaintext = on, listen = ["127.0.0.1:1{{query}}"] }
            gossip { {{setting}} }
            """);
        Dictionary<string, string> variables = new() { ["GOSSIP_MQTT_LISTEN"] = address };

        ConfigurationResult[] results =
        [
            ConfigurationLayers.Read(NodeRole.Seed, Config, variables, []),
            ConfigurationLayers.Read(
                NodeRole.Seed, Config, new Dictionary<string, string>(),
                [new("gossip.mqtt.listen", "--mqtt", [address])]),
        ];

        Assert.All(results, result => Assert.Equal(isRefused ? 1 : 0, result.Errors.Count));
        Assert.All(
            results.SelectMany(result => result.Errors),
            error => Assert.Matches("would drop its rules", error.Message));
    }

    [Theory]
    [InlineData("user a\ntopic #", 1)]
    [InlineData("pattern %c/#", 0)]
    public void The_import_names_an_ACL_file_whose_users_nothing_verifies(string acl, int notes)
    {
        var imported = new ImportRun { Files = { ["/acl"] = acl } }
            .Import("listener 1;allow_anonymous true;acl_file /acl");

        Assert.Equal(notes, ImportRun.NotesOf(imported, ImportNoteKind.UnusableFile).Length);
    }

    /// <summary>The log can precede the error.</summary>
    private static string MessageOf(string error) =>
        $"{JsonElement.Parse(error.TrimEnd().Split('\n')[^1]).GetProperty("message")}";

    private async Task AssertRefusedAsync(string reason)
    {
        var check = await InProcess.RunAsync("check", Config);
        var start = await GossipProcess.RunAsync(Seed);

        Assert.Equal(2, check.Code);
        Assert.Matches(reason, check.Error);
        Assert.NotEqual(0, start.Code);
        Assert.Matches(reason, MessageOf(start.Error));
    }

    private void Configure(string address, string settings) =>
        File.WriteAllText(Config, $"gossip.mqtt {{ listen = [\"{address}\"]\n{settings} }}");

    /// <summary>Returns the path as a configuration file quotes it.</summary>
    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return JsonSerializer.Serialize(path);
    }
}
