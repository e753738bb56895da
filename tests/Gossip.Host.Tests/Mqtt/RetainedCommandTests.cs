using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Tests;
using MQTTnet.Protocol;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Commands that change retained messages reach MQTT clients.</summary>
[Row("G37")]
[Slow]
public sealed class RetainedCommandTests : IAsyncLifetime
{
    private MqttRig _rig = null!;

    public async Task InitializeAsync() => _rig =
        await MqttRig.StartAsync(new(new(), "127.0.0.1:0"));

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData("mqtt retained set", "mqtt retained delete", "a/c")]
    [InlineData("mqtt retained set", "mqtt retained delete", "..")]
    [InlineData("latest put mqtt", "latest delete mqtt", "a/c")]
    [InlineData("latest put mqtt", "latest delete mqtt", "Hall 2.0//é")]
    public async Task Subscribers_get_a_new_value_and_its_deletion(
        string set, string delete, string name)
    {
        using var live = await RecordingClient.SubscribeAsync(_rig.Address, "#");
        await live.PublishAsync(name, "old");
        Assert.Equal($"{name}=old", await live.NextTextAsync());

        await RunAsync([.. set.Split(' '), name, "3"]);

        Assert.Equal($"{name}=3", await live.NextTextAsync());
        using var later = await RecordingClient.SubscribeAsync(_rig.Address, name);
        Assert.Equal($"{name}=3 (retained)", await later.NextTextAsync());
        Assert.Equal($"{name}\t3\n", await RunAsync("mqtt", "retained", "list"));

        await RunAsync([.. delete.Split(' '), name]);

        Assert.Equal($"{name}=", await live.NextTextAsync());
        Assert.Equal("", await RunAsync("mqtt", "retained", "list"));
    }

    [Fact]
    public async Task List_follows_the_filter_and_leaves_out_what_is_no_retained_message()
    {
        var longName = $"a/{new string('x', 300)}";
        foreach (var name in new[] { "a", "a/1", "a/1/deep", "ab/1", longName })
        {
            await RunAsync("mqtt", "retained", "set", name, "v");
        }

        await RunAsync("latest", "put", "mqtt", "a/+", "v");
        await RunAsync("latest", "put", "mqtt", "a/empty", "");

        Assert.Equal($"a/1\tv\n{longName}\tv\n", await RunAsync("mqtt", "retained", "list", "a/+"));
        Assert.Equal(
            $"a\tv\na/1\tv\na/1/deep\tv\n{longName}\tv\n",
            await RunAsync("mqtt", "retained", "list", "a/#"));
        using var client = await RecordingClient.SubscribeAsync(_rig.Address, "a/+");
        Assert.Equal("a/1=v (retained)", await client.NextTextAsync());
        Assert.Equal($"{longName}=v (retained)", await client.NextTextAsync());
    }

    [Fact]
    public async Task A_message_has_its_QoS_and_the_subject_of_its_name()
    {
        await RunAsync("mqtt", "retained", "set", "a/b", "v", "--qos", "2");

        using var client = await RecordingClient.SubscribeAsync(_rig.Address, "a/b");
        var message = await client.NextAsync();
        Assert.Equal(MqttQualityOfServiceLevel.ExactlyOnce, message.QualityOfServiceLevel);
        var values = await _rig.Api.Node.OpenLatestAsync("mqtt");
        Assert.Equal("a.b", (await values.GetAsync("a/b"))!.Subject);
    }

    [Fact]
    public async Task Deleting_a_name_without_a_message_warns()
    {
        await RunAsync("mqtt", "retained", "set", "a/b", "v");
        string[] delete = ["mqtt", "retained", "delete", "a/b", "--api", _rig.Api.Server.Address];

        Assert.Equal((ExitCode.Done, "", ""), await InProcess.RunAsync(delete));
        var (_, _, warning) = await InProcess.RunAsync(delete);
        Assert.Contains("no retained message for 'a/b'", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("is not an MQTT name", "set", "a/#", "v")]
    [InlineData("cannot be set", "set", "$SYS/broker/uptime", "v")]
    [InlineData("cannot be empty", "set", "a", "")]
    [InlineData("is not an MQTT name", "delete", "a/+")]
    [InlineData("is not an MQTT filter", "list", "a#")]
    [InlineData("without credentials", "copy", "mqtt://admin:secret@127.0.0.1")]
    [InlineData("requires --user", "copy", "127.0.0.1:1", "--password-file", "secret")]
    public async Task Bad_input_gets_its_reason(string reason, params string[] words)
    {
        var (code, _, error) = await InProcess.RunAsync(
            ["mqtt", "retained", .. words, "--api", _rig.Api.Server.Address]);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_batch_over_HTTP_is_written_whole_or_refused_whole()
    {
        const string Put = """{"data":"1","headers":{"gossip-key":"a","gossip-version":"7"}}""";
        const string Older = """{"data":"2","headers":{"gossip-key":"a","gossip-version":"6"}}""";

        using var refused = await PostAsync(Put, """{"data":"no key"}""");
        Assert.Equal((400, "body-invalid"), await ApiAnswer.ReadAsync(refused));
        Assert.Equal("", await RunAsync("mqtt", "retained", "list"));

        using var written = await PostAsync(Put, Older);
        var answer = await written.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(
            [false, true],
            answer.GetProperty("receipts").EnumerateArray()
                .Select(receipt => receipt.GetProperty("superseded").GetBoolean()));
        Assert.Equal("a\t1\n", await RunAsync("mqtt", "retained", "list"));
    }

    private async Task<HttpResponseMessage> PostAsync(params string[] lines)
    {
        using var body = new StringContent(string.Join('\n', lines));
        return await _rig.Api.Client().PostAsync("/topics/mqtt/latest/values", body);
    }

    private async Task<string> RunAsync(params string[] words)
    {
        var (code, output, error) =
            await InProcess.RunAsync([.. words, "--api", _rig.Api.Server.Address]);
        Assert.True(code == ExitCode.Done, error);
        return output;
    }
}
