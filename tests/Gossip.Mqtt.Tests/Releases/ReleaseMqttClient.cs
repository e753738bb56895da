using System.Threading.Channels;
using MQTTnet;
using MQTTnet.Formatter;
using MQTTnet.Protocol;

namespace Gossip.Tests.Releases;

/// <summary>
/// An MQTT 5 client that acknowledges only the messages that it is asked to receive. The release
/// writer and the rolling upgrade tests compile this file too.
/// </summary>
internal sealed class ReleaseMqttClient : IDisposable
{
    public const MqttQualityOfServiceLevel Qos1 = MqttQualityOfServiceLevel.AtLeastOnce;

    private const uint SecondsPerDay = 24 * 60 * 60;

    /// <summary>Only a test that fails waits this long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly IMqttClient _client = new MqttClientFactory().CreateMqttClient();

    private readonly Channel<MqttApplicationMessageReceivedEventArgs> _arrived =
        Channel.CreateUnbounded<MqttApplicationMessageReceivedEventArgs>();

    private ReleaseMqttClient() => _client.ApplicationMessageReceivedAsync += delivery =>
    {
        delivery.AutoAcknowledge = false;
        return _arrived.Writer.WriteAsync(delivery).AsTask();
    };

    /// <summary>Whether the listener had a session for this client.</summary>
    public bool HasResumed { get; private set; }

    /// <summary>Connects with a session that lasts a day, unless the options are changed.</summary>
    public static async Task<ReleaseMqttClient> ConnectAsync(
        Uri address, string id, Action<MqttClientOptionsBuilder>? change = null)
    {
        var options = new MqttClientOptionsBuilder()
            .WithTcpServer(address.Host, address.Port)
            .WithProtocolVersion(MqttProtocolVersion.V500)
            .WithClientId(id)
            .WithCleanStart(false)
            .WithSessionExpiryInterval(SecondsPerDay)
            .WithNoKeepAlive()
            .WithTimeout(Patience);
        change?.Invoke(options);
        var client = new ReleaseMqttClient();
        var answer = await client._client.ConnectAsync(options.Build());
        if (answer.ResultCode != MqttClientConnectResultCode.Success)
        {
            client.Dispose();
            throw new InvalidOperationException($"'{id}' was refused: {answer.ResultCode}.");
        }

        client.HasResumed = answer.IsSessionPresent;
        return client;
    }

    public Task SubscribeAsync(string filter) =>
        SubscribeAsync(new MqttClientSubscribeOptionsBuilder().WithTopicFilter(filter, Qos1));

    public Task SubscribeAsync(MqttClientSubscribeOptionsBuilder subscription) =>
        _client.SubscribeAsync(subscription.Build());

    /// <summary>Publishes with QoS 1, unless the message is changed.</summary>
    public Task PublishAsync(
        string name, string text, Action<MqttApplicationMessageBuilder>? change = null)
    {
        var message = new MqttApplicationMessageBuilder()
            .WithTopic(name).WithPayload(text).WithQualityOfServiceLevel(Qos1);
        change?.Invoke(message);
        return _client.PublishAsync(message.Build());
    }

    /// <summary>Waits for the next message, and acknowledges it.</summary>
    public async Task<MqttApplicationMessage> ReceiveAsync()
    {
        var delivery = await TakeDeliveryAsync();
        await delivery.AcknowledgeAsync(CancellationToken.None);
        return delivery.ApplicationMessage;
    }

    public async Task<string> ReceiveTextAsync() => (await ReceiveAsync()).ConvertPayloadToString();

    /// <summary>Waits for the next message, and leaves it in flight.</summary>
    public Task ReceiveWithoutAcknowledgingAsync() => TakeDeliveryAsync();

    public Task DisconnectAsync() => _client.DisconnectAsync();

    /// <summary>Closes the connection without a DISCONNECT, as a failing network does.</summary>
    public void Dispose() => _client.Dispose();

    private Task<MqttApplicationMessageReceivedEventArgs> TakeDeliveryAsync() =>
        _arrived.Reader.ReadAsync().AsTask().WaitAsync(Patience);
}
