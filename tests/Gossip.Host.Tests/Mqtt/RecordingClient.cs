using System.Threading.Channels;
using MQTTnet;
using MQTTnet.Protocol;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>An anonymous MQTT 5 client that keeps the messages that it receives.</summary>
internal sealed class RecordingClient : IDisposable
{
    private readonly IMqttClient _client = new MqttClientFactory().CreateMqttClient();

    private readonly Channel<MqttApplicationMessage> _received =
        Channel.CreateUnbounded<MqttApplicationMessage>();

    public static async Task<RecordingClient> ConnectAsync(Uri address)
    {
        var client = new RecordingClient();
        client._client.ApplicationMessageReceivedAsync +=
            e => client._received.Writer.WriteAsync(e.ApplicationMessage).AsTask();
        await client._client.ConnectAsync(new MqttClientOptionsBuilder()
            .WithTcpServer(address.Host, address.Port)
            .WithKeepAlivePeriod(TimeSpan.FromHours(1)).Build());
        return client;
    }

    public static async Task<RecordingClient> SubscribeAsync(Uri address, string filter)
    {
        var client = await ConnectAsync(address);
        await client._client.SubscribeAsync(filter, MqttQualityOfServiceLevel.ExactlyOnce);
        return client;
    }

    /// <summary>Publishes a retained message with QoS 1.</summary>
    public Task PublishAsync(string name, string text) =>
        PublishAsync(new MqttApplicationMessageBuilder().WithTopic(name).WithPayload(text)
            .WithQualityOfServiceLevel(MqttQualityOfServiceLevel.AtLeastOnce));

    public async Task PublishAllAsync(string prefix, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await PublishAsync($"{prefix}/{number}", "1");
        }
    }

    public Task PublishAsync(MqttApplicationMessageBuilder message) =>
        _client.PublishAsync(message.WithRetainFlag().Build());

    public Task<MqttApplicationMessage> NextAsync() =>
        _received.Reader.ReadAsync().AsTask().WaitAsync(GossipProcess.Deadline);

    public async Task<string> NextTextAsync()
    {
        var message = await NextAsync();
        var mark = message.Retain ? " (retained)" : "";
        return $"{message.Topic}={message.ConvertPayloadToString()}{mark}";
    }

    public void Dispose() => _client.Dispose();
}
