using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Host.Configuration;
using Gossip.Host.Tests.Configuration.Keys;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Mosquitto's files in the command, beside its tokens.</summary>
[Slow]
public sealed class MqttFileAccessTests : IDisposable
{
    private const string Refused = "BadUserNameOrPassword";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-mqtt-").FullName;

    /// <summary>The user of <see cref="MqttRig"/>, with the password "right".</summary>
    private static string User =>
        $"any:$6$AAAA${Convert.ToBase64String(SHA512.HashData("right\0\0\0"u8))}\n";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Tokens_work_beside_the_files_and_a_change_is_noticed()
    {
        var tokens = Path.Combine(_folder, "tokens");
        var created = await InProcess.RunAsync(
            "token", "create", "--tokens", tokens, "--scope", "mqtt", "--mqtt-publish", "#");
        await using var rig = await MqttRig.StartAsync(Load($"""
            http.tokens = {JsonSerializer.Serialize(tokens)}
            mqtt.password-file = {Write("passwords", User)}
            mqtt.acl-file = {Write("acl", "pattern %u/#")}
            mqtt.allow-anonymous = on
            """));
        var user = await rig.ConnectAsync("right");
        var holder = await rig.ConnectAsync(created.Output.Trim());

        Assert.Equal(Refused, (await rig.ConnectAsync("wrong")).Result);
        Assert.Equal(Refused, (await rig.ConnectAsync()).Result);
        Assert.Equal("Success", await user.PublishAsync("any/a"));
        Assert.Equal("NotAuthorized", await user.PublishAsync("other"));

        Write("passwords", "# Nobody\n");
        Assert.Equal("NotAuthorized", await user.NextAsync());
        Assert.Equal("Success", await holder.PublishAsync("other"));
    }

    [Theory]
    [InlineData("on", "Success")]
    [InlineData("off", Refused)]
    public async Task A_password_that_does_not_look_like_a_token_counts_as_none(
        string allowsAnonymous, string result)
    {
        var tokens = Path.Combine(_folder, "tokens");
        var reader =
            await InProcess.RunAsync("token", "create", "--tokens", tokens, "--scope", "read");
        await using var rig = await MqttRig.StartAsync(Load($"""
            http.tokens = {JsonSerializer.Serialize(tokens)}
            mqtt.allow-anonymous = {allowsAnonymous}
            """));

        Assert.Equal(result, (await rig.ConnectAsync("factory default")).Result);
        Assert.Equal(Refused, (await rig.ConnectAsync(reader.Output.Trim())).Result);
        Assert.Equal(Refused, (await rig.ConnectAsync(reader.Output.Trim()[..^1])).Result);
    }

    [Fact]
    public async Task An_ACL_file_neither_admits_anonymous_clients_nor_widens_their_rights()
    {
        var acl = $"mqtt.acl-file = {Write("acl", "pattern a\npattern b")}\n";
        await using var closed = await MqttRig.StartAsync(Load(acl));
        await using var open = await MqttRig.StartAsync(
            Load($"{acl}mqtt {{ allow-anonymous = on, anonymous.publish = [b, c] }}"));
        var client = await open.ConnectAsync();

        Assert.Equal(Refused, (await closed.ConnectAsync()).Result);
        Assert.Equal("NotAuthorized", await client.PublishAsync("a"));
        Assert.Equal("Success", await client.PublishAsync("b"));
        Assert.Equal("NotAuthorized", await client.PublishAsync("c"));
    }

    [Theory]
    [InlineData("0.0.0.0:0", "password-file = a", "")]
    [InlineData("0.0.0.0:0?password-file=a", "", "")]
    [InlineData("0.0.0.0:0?allow-anonymous=true", "", "")]
    [InlineData("mqtts://0.0.0.0:0", "client-certificate = name, client-authority = a", "")]
    [InlineData("0.0.0.0:0", "acl-file = a", "requires tokens")]
    [InlineData("0.0.0.0:0?password-file=", "password-file = a", "requires tokens")]
    [InlineData("0.0.0.0:0?allow-anonymous=false", "allow-anonymous = on", "requires tokens")]
    [InlineData("0.0.0.0:0", "client-certificate = name", "requires tokens")]
    [InlineData("0.0.0.0:0?client-certificate=name", "client-authority = a", "has no TLS")]
    [InlineData("wss://0.0.0.0:0", "client-certificate = name", "client-authority")]
    [InlineData("mqtts://127.0.0.1:0?client-authority=a", "", "checks no client")]
    [InlineData("0.0.0.0:0?passwords=a", "", "a query such as")]
    public void The_check_knows_who_can_connect_at_each_address(
        string address, string settings, string refusal)
    {
        var file = Path.Combine(_folder, "node.conf");
        File.WriteAllText(file, $$"""
            gossip.mqtt { allow-plaintext = on, certificate = a, certificate-key = b }
            gossip.mqtt { listen = ["{{address}}"]
            {{settings}} }
            """);

        var errors = ConfigurationLayers
            .Read(NodeRole.Seed, file, new Dictionary<string, string>(), []).Errors;

        Assert.Equal(refusal == "" ? 0 : 1, errors.Count);
        Assert.All(errors, e => Assert.Matches($"^gossip.mqtt.listen: .*{refusal}", e.Message));
    }

    [Theory]
    [InlineData("password-file", "", "^Warning The number of MQTT users in .* is 0")]
    [InlineData("password-file", "\nann:secret", "^Failure .*file, line 2: ")]
    [InlineData("acl-file", "", "^Warning No MQTT client can connect")]
    [InlineData("allow-anonymous = on, acl-file", "user a", "^Failure .*nothing verifies user")]
    public void The_doctor_reads_the_files(string setting, string text, string finding)
    {
        var settings =
            Load($"mqtt {{ listen = [\"127.0.0.1:0\"], {setting} = {Write("file", text)} }}");

        Assert.Contains(
            Doctor.MqttCheck.Run(settings, TimeProvider.System),
            found => Regex.IsMatch($"{found.Level} {found.Text}", finding));
    }

    /// <summary>Returns the path as a configuration file quotes it.</summary>
    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return JsonSerializer.Serialize(path);
    }

    private Settings Load(string text) => KeyBehaviourTests.Load(_folder, $"gossip {{\n{text}\n}}");
}
