using System.Buffers;
using System.Text.Json;
using Gossip.Actors.Storage;
using Gossip.Host.Contracts;
using Gossip.Tests;
using MQTTnet;
using MQTTnet.Protocol;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Copies the retained messages of a real Mosquitto.</summary>
[Row("G37")]
[Slow]
public sealed class RetainedCopyTests : IAsyncLifetime, IDisposable
{
    private readonly Shell _shell = new();
    private readonly int[] _ports = Ports.Find(2);
    private MqttRig _rig = null!;

    /// <summary>Admits everybody.</summary>
    private Uri Open => new($"mqtt://127.0.0.1:{_ports[0]}");

    /// <summary>Has TLS, and admits a user who may not read the names below secret/.</summary>
    private string Guarded => $"mqtts://127.0.0.1:{_ports[1]}";

    public async Task InitializeAsync()
    {
        _rig = await MqttRig.StartAsync(new(new(), "127.0.0.1:0"));
        MqttRig.WriteCertificate(_shell.Folder);
        await File.WriteAllTextAsync(Path.Combine(_shell.Folder, "mosquitto.conf"), $"""
            per_listener_settings true
            user {Environment.UserName}
            sys_interval 1
            listener {_ports[0]} 127.0.0.1
            allow_anonymous true
            listener {_ports[1]} 127.0.0.1
            certfile mqtt.crt
            keyfile mqtt.key
            password_file passwords
            acl_file rights

            """);
        await _shell.RunAsync($$"""
            mosquitto_passwd -c -b passwords reader 'two words'
            printf 'user reader\ntopic read #\ntopic read $SYS/#\ntopic deny secret/#\n' > rights
            /usr/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
            until mosquitto_pub -p {{_ports[0]}} -t ready -n 2> /dev/null; do sleep 0.1; done
            """);
    }

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task All_messages_arrive_as_they_were_and_newer_changes_are_kept()
    {
        // This is more than Mosquitto queues for a client.
        const int Many = 1500;
        using var old = await RecordingClient.ConnectAsync(Open);
        await old.PublishAllAsync("n", Many);
        await old.PublishAsync(new MqttApplicationMessageBuilder()
            .WithTopic("Hall 2.0/").WithPayload([0xff, 0]).WithContentType("image/png")
            .WithMessageExpiryInterval(3600).WithResponseTopic("back")
            .WithQualityOfServiceLevel(MqttQualityOfServiceLevel.ExactlyOnce));
        using var moved = await RecordingClient.ConnectAsync(_rig.Address);
        await moved.PublishAsync("n/7", "newer");
        await moved.PublishAsync("n/8", "");

        var first = await CopyAsync(ExitCode.Done, $"{Open}");

        Assert.Equal(Many - 1, first.GetProperty("copied").GetInt32());
        Assert.Equal("""["n/7","n/8"]""", first.GetProperty("kept").GetRawText());
        using var reader = await RecordingClient.SubscribeAsync(_rig.Address, "Hall 2.0/");
        var image = await reader.NextAsync();
        Assert.Equal([0xff, 0], image.Payload.ToArray());
        Assert.Equal(
            (true, "image/png", "back", MqttQualityOfServiceLevel.ExactlyOnce),
            (image.Retain, image.ContentType, image.ResponseTopic, image.QualityOfServiceLevel));
        Assert.InRange(image.MessageExpiryInterval, 1u, 3600u);
        var values = await _rig.Api.Node.OpenLatestAsync("mqtt");
        Assert.Equal("true", (await values.GetAsync("n/1"))!.Headers["mqtt-copied"]);
        using var watcher = await RecordingClient.SubscribeAsync(_rig.Address, "n/7");
        Assert.Equal("n/7=newer (retained)", await watcher.NextTextAsync());

        var second = await CopyAsync(ExitCode.Done, $"{Open}", "--replace");

        Assert.Equal(
            (2, Many - 1),
            (second.GetProperty("copied").GetInt32(), second.GetProperty("unchanged").GetInt32()));
        Assert.Equal("n/7=1", await watcher.NextTextAsync());
    }

    [Fact]
    public async Task The_command_fails_if_a_message_is_unreadable_or_too_large()
    {
        using var old = await RecordingClient.ConnectAsync(Open);
        await old.PublishAsync("large", new('x', 1_000_000));
        await old.PublishAsync("small", "1");
        await old.PublishAllAsync("secret", 100);
        var password = Path.Combine(_shell.Folder, "secret");
        PrivateFile.Write(password, "two words\r\n", replaces: true);
        string[] access = [Guarded, "--authority", Path.Combine(_shell.Folder, "mqtt.crt")];

        var result = await CopyAsync(
            ExitCode.Failed, [.. access, "--user", "reader", "--password-file", password]);

        Assert.Equal(1, result.GetProperty("copied").GetInt32());
        Assert.Equal("large", result.GetProperty("refused")[0].GetProperty("name").GetString());

        // Mosquitto counts before it stores its own values, some of which can be new.
        Assert.InRange(result.GetProperty("missing").GetInt32(), 50, 100);
        Assert.Equal(ExitCode.Refused, (await RunAsync([.. access, "--user", "reader"])).Code);
        Assert.Equal(ExitCode.Unreachable, (await RunAsync(Guarded)).Code);
    }

    [Fact]
    public async Task Pruning_deletes_only_copies_that_the_broker_is_known_to_lack()
    {
        using var old = await RecordingClient.ConnectAsync(Open);
        using var moved = await RecordingClient.ConnectAsync(_rig.Address);
        await old.PublishAllAsync("n", 3);
        await CopyAsync(ExitCode.Done, $"{Open}");
        await moved.PublishAsync("n/2", "own");
        await old.PublishAsync("n/1", "");
        await old.PublishAsync("n/2", "");

        var unsure = await CopyAsync(ExitCode.Failed, $"{Open}", "--prune", "--filter", "n/#");

        Assert.Equal("""["n/1"]""", unsure.GetProperty("stale").GetRawText());

        // Mosquitto's count includes the deleted messages until its next update.
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        while ((await RunAsync($"{Open}", "--prune")).Code != ExitCode.Done)
        {
            deadline.Token.ThrowIfCancellationRequested();
        }

        var values = await _rig.Api.Node.OpenLatestAsync("mqtt");
        Assert.Equal(["n/0", "n/2"], (await values.ListAsync("n/")).Select(value => value.Key));
    }

    private async Task<JsonElement> CopyAsync(int expected, params string[] words)
    {
        var (code, output, error) = await RunAsync(words);
        Assert.True(code == expected, output + error);
        return JsonSerializer.Deserialize<JsonElement>(output);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] words) =>
        InProcess.RunAsync(
            ["mqtt", "retained", "copy", .. words, "--json", "--api", _rig.Api.Server.Address]);
}
