using System.Text.Json;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Gossip.Host.Tests.Configuration.Keys;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Tokens from the token commands, as MQTT clients and operators use them.</summary>
[Slow]
public sealed class MqttAccessTests : IDisposable
{
    private const string Refused = "BadUserNameOrPassword";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    private string Tokens => Path.Combine(_folder, "api.tokens");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("false", Refused)]
    [InlineData("true", "Success")]
    public async Task Only_a_token_with_the_scope_and_the_listeners_topic_is_a_password(
        string allowsAnonymous, string withoutPassword)
    {
        (string? Token, string Result)[] cases =
        [
            (await CreateAsync("--scope mqtt --mqtt-publish #"), "Success"),
            (await CreateAsync("--scope read,mqtt --mqtt-publish # --topic mqtt"), "Success"),
            (await CreateAsync("--scope read,mqtt --mqtt-publish # --topic news"), Refused),
            (await CreateAsync("--scope read,publish,admin"), Refused),
            (AccessToken.Draw(), Refused),
            (null, withoutPassword),
        ];
        await using var rig = await StartAsync($"gossip.mqtt.allow-anonymous = {allowsAnonymous}");

        foreach (var (token, result) in cases)
        {
            Assert.Equal(result, (await rig.ConnectAsync(token)).Result);
        }
    }

    [Fact]
    [Row("G53")]
    public async Task The_options_that_the_refusal_of_a_token_without_a_filter_names_allow_all()
    {
        var refusal =
            await InProcess.RunAsync("token", "create", "--tokens", Tokens, "--scope", "mqtt");
        var options = refusal.Error.Split("add: ")[1].Split('\n')[0];

        var token = await CreateAsync(
            $"--scope mqtt {options.Replace("\"", "", StringComparison.Ordinal)}");

        await using var rig = await StartAsync();
        var client = await rig.ConnectAsync(token);
        Assert.Equal("GrantedQoS1", await client.SubscribeAsync("#"));
        Assert.Equal("Success", await client.PublishAsync("any/name"));
        Assert.Equal("any/name", await client.NextAsync());
    }

    [Fact]
    public async Task The_scope_permits_nothing_over_HTTP_and_refusals_are_in_the_metrics()
    {
        var device = await CreateAsync("--scope mqtt --mqtt-publish #");
        var viewer = await CreateAsync("--scope view");
        await using var rig = await StartAsync();
        await rig.ConnectAsync(device, "pump", sessionSeconds: 600);
        await rig.ConnectAsync("wrong");

        foreach (var path in new[] { "/status", "/metrics", "/topics/mqtt/entries", "/unknown" })
        {
            using var response = await rig.Api.Client(device).GetAsync(path);
            Assert.Equal((403, "scope-missing"), await ApiAnswer.ReadAsync(response));
        }

        var metrics = await rig.Api.Client(viewer).GetStringAsync("/metrics");
        Assert.Matches("""gossip_mqtt_connections\{topic="mqtt"\} [12]\n""", metrics);
        Assert.Matches("""gossip_mqtt_refusals_total\{.*bad-credentials.*\} 1\n""", metrics);
    }

    [Fact]
    public async Task Filters_limit_each_message_and_client_ids_are_separate_for_each_token()
    {
        var pumpToken = await CreateAsync("--scope mqtt --name pump "
            + "--mqtt-publish sensors/{name}/# --mqtt-publish status/{client-id} "
            + "--mqtt-deny-publish +/+/firmware");
        var wallToken =
            await CreateAsync("--scope mqtt --mqtt-subscribe # --mqtt-deny-subscribe sensors/#");
        await using var rig = await StartAsync();
        var wall = await rig.ConnectAsync(wallToken, "one");
        var pump = await rig.ConnectAsync(pumpToken, "one");

        Assert.Equal("GrantedQoS1", await wall.SubscribeAsync("#"));
        Assert.Equal("NotAuthorized", await pump.SubscribeAsync("#"));
        Assert.Equal("NotAuthorized", await pump.PublishAsync("sensors/fan/speed"));
        Assert.Equal("NotAuthorized", await pump.PublishAsync("sensors/pump/firmware"));
        Assert.Equal("NotAuthorized", await pump.PublishAsync("status/two"));
        Assert.Equal("Success", await pump.PublishAsync("sensors/pump/speed"));
        Assert.Equal("Success", await pump.PublishAsync("status/one"));
        Assert.Equal("status/one", await wall.NextAsync());

        var wildcard = await rig.ConnectAsync(pumpToken, "#");
        Assert.Equal("NotAuthorized", await wildcard.PublishAsync("status/two"));
    }

    [Fact]
    public async Task Revoking_or_changing_one_of_20000_tokens_closes_only_its_connections()
    {
        var names = Path.Combine(_folder, "names");
        await File.WriteAllLinesAsync(names, Enumerable.Range(0, 20_000).Select(i => $"pump-{i}"));
        var tokens = (await CreateAsync("--scope mqtt --mqtt-publish {name}/a --names", names))
            .Split('\n').Select(line => line.Trim().Split(' ')).ToDictionary(w => w[0], w => w[1]);
        await using var rig = await StartAsync();
        var revoked = await rig.ConnectAsync(tokens["pump-0"]);
        var other = await rig.ConnectAsync(tokens["pump-19999"]);

        await InProcess.RunAsync("token", "revoke", "pump-0", "--tokens", Tokens);
        Assert.Equal("NotAuthorized", await revoked.NextAsync());
        Assert.Equal(Refused, (await rig.ConnectAsync(tokens["pump-0"])).Result);
        Assert.Equal("Success", await other.PublishAsync("pump-19999/a"));

        // The file keeps its length, and only its last filter changes.
        var text = await File.ReadAllTextAsync(Tokens);
        Actors.Storage.PrivateFile.Write(Tokens, $"{text[..^2]}b\n", replaces: true);
        Assert.Equal("NotAuthorized", await other.NextAsync());
        other = await rig.ConnectAsync(tokens["pump-19999"]);
        Assert.Equal("NotAuthorized", await other.PublishAsync("pump-19999/a"));
        Assert.Equal("Success", await other.PublishAsync("pump-19999/b"));
    }

    [Fact]
    public async Task A_filter_keeps_the_characters_that_separate_the_parts_of_the_file()
    {
        const string Filter = "Hall 2,3/100%20/a=b/\u00A0é🙂/#";
        await CreateAsync("--scope mqtt --mqtt-subscribe", Filter);

        var listed = await InProcess.RunAsync("token", "list", "--json", "--tokens", Tokens);

        var rights = JsonElement.Parse(listed.Output).GetProperty("tokens")[0].GetProperty("mqtt");
        Assert.Equal([Filter], rights.GetProperty("subscribe").Deserialize<string[]>()!);
        Assert.Equal(0, rights.GetProperty("publish").GetArrayLength());
    }

    [Fact]
    public void An_unchanged_file_is_not_copied_again()
    {
        var file = new TokenFile(Tokens);
        file.Add(new("one", Scope.Read, AccessToken.HashOf("a")));
        const int Padding = 4 << 20;
        File.AppendAllText(Tokens, new string('#', Padding));
        var registry = new TokenRegistry(file, TimeProvider.System, NullLogger.Instance);
        var before = GC.GetAllocatedBytesForCurrentThread();

        registry.Reload();
        registry.Reload();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Padding / 4);
    }

    [Theory]
    [InlineData("read", "mqtt-publish=#")]
    [InlineData("mqtt", "mqtt-publish=a/#/b")]
    [InlineData("mqtt", "mqtt-publish=")]
    [InlineData("mqtt", "mqtt-deny-publish=a mqtt-deny-publish=b")]
    [InlineData("mqtt", "mqtt-publish=# mqtt-deny=a")]
    public void A_line_whose_restriction_would_be_ignored_is_malformed(string scope, string lists)
    {
        var line = $"one {scope} {new string('0', 64)}";

        Assert.NotNull(AccessToken.Parse(line));
        Assert.Null(AccessToken.Parse($"{line} {lists}"));
    }

    [Theory]
    [InlineData("--scope read --mqtt-publish a", "only with --scope mqtt")]
    [InlineData("--scope mqtt --mqtt-deny-subscribe a#", "'a#' is not a valid MQTT filter")]
    [InlineData("--scope mqtt --mqtt-publish a --names x --name y", "cannot be used with --name")]
    [InlineData("--scope mqtt --mqtt-publish a --names no-such-file", "cannot be read")]
    [InlineData("--scope read,mqtt", "needs --mqtt-publish or --mqtt-subscribe")]
    [InlineData("--scope mqtt --mqtt-deny-publish a", "needs --mqtt-publish or --mqtt-subscribe")]
    public async Task A_wrong_option_creates_no_token(string options, string reason)
    {
        var (code, _, error) = await InProcess.RunAsync(
            ["token", "create", "--tokens", Tokens, .. options.Split(' ')]);

        Assert.Equal(2, code);
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.False(File.Exists(Tokens));
    }

    [Theory]
    [InlineData("localhost:0", "", "")]
    [InlineData("0.0.0.0:0", "mqtt.allow-anonymous = on", "requires TLS")]
    [InlineData("ws://[::]:0", "mqtt.allow-plaintext = on", "requires tokens")]
    [InlineData("0.0.0.0:0", "mqtt { allow-plaintext = on, allow-anonymous = on }", "")]
    [InlineData("wss://0.0.0.0:0", "http { tokens = a, certificate = b, certificate-key = c }", "")]
    [InlineData("mqtts://127.0.0.1:0", "", "needs a certificate")]
    [InlineData("tcp://127.0.0.1:0", "", "alone or after mqtts://")]
    public void Beyond_loopback_tokens_and_TLS_are_each_required_or_waived(
        string address, string settings, string refusal)
    {
        var file = Path.Combine(_folder, "node.conf");
        File.WriteAllText(file, $"gossip {{ {settings} }}");

        var errors = ConfigurationLayers.Read(
            NodeRole.Seed, file, new Dictionary<string, string>(),
            [new("gossip.mqtt.listen", "--mqtt", [address])]).Errors;

        Assert.Equal(refusal == "" ? 0 : 1, errors.Count);
        Assert.All(errors, e => Assert.Matches($"^gossip.mqtt.listen: .*{refusal}", e.Message));
    }

    [Theory]
    [InlineData("allow-anonymous = on", "Warning Anyone who can reach")]
    [InlineData("", "Warning Tokens and messages travel unencrypted")]
    [InlineData("", "Warning No MQTT client can connect")]
    [InlineData("certificate = a, certificate-key = b", "Failure The node cannot use")]
    public async Task The_doctor_reports_waivers_and_unusable_files(string setting, string finding)
    {
        await CreateAsync("--scope read");
        var settings = Load(
            $"gossip.mqtt {{ listen = [\"0.0.0.0:0\"], allow-plaintext = on\n{setting} }}");

        Assert.Contains(
            Doctor.MqttCheck.Run(settings, TimeProvider.System),
            found => $"{found.Level} {found.Text}".StartsWith(finding, StringComparison.Ordinal));
    }

    private Settings Load(string setting) => KeyBehaviourTests.Load(
        _folder, $"gossip.http.tokens = {JsonSerializer.Serialize(Tokens)}\n{setting}");

    private Task<MqttRig> StartAsync(string setting = "") => MqttRig.StartAsync(Load(setting));

    private async Task<string> CreateAsync(string options, params string[] more)
    {
        var (code, output, error) = await InProcess.RunAsync(
            ["token", "create", "--tokens", Tokens, .. options.Split(' '), .. more]);
        Assert.True(code == 0, error);
        return output.Trim();
    }
}
