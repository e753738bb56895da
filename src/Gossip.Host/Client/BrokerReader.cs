using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using MQTTnet;
using MQTTnet.Exceptions;
using MQTTnet.Formatter;
using MQTTnet.Protocol;

namespace Gossip.Host.Client;

/// <summary>Reads the retained messages of another broker.</summary>
internal sealed class BrokerReader(BrokerEndpoint broker, TimeProvider time) : IDisposable
{
    /// <summary>By default, Mosquitto queues so many messages for a client, and drops the rest.
    /// </summary>
    public const int QueuedMax = 1000;

    private const string SystemFilter = "$SYS/#";
    private const string UptimeName = "$SYS/broker/uptime";
    private const string CountName = "$SYS/broker/retained messages/count";

    /// <summary>MQTT does not mark the last retained message, so a pause stands for the end.
    /// </summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    /// <summary>Mosquitto drops the answer to a ping too while its queue is full.</summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(2);

    /// <summary>A broker that sends neither an answer nor a new name for this long has failed.
    /// </summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    /// <summary>By default, Mosquitto renews the values in $SYS every 10 seconds.</summary>
    private static readonly TimeSpan RenewalMax = TimeSpan.FromSeconds(12);

    private readonly IMqttClient _client = new MqttClientFactory().CreateMqttClient();
    private readonly ConcurrentDictionary<string, ClientMessage> _received = new();
    private readonly CancellationTokenSource _silence = new(Timeout.InfiniteTimeSpan, time);
    private bool _isVersion5 = true;
    private volatile int _uptimes;
    private volatile Exception? _disconnection;

    /// <summary>The messages outside <c>$SYS</c>, by name.</summary>
    public ClientMessage[] Messages =>
    [
        .. Present.Where(message => !SystemNames.Includes(message.Name))
            .OrderBy(message => message.Name, StringComparer.Ordinal),
    ];

    /// <summary>
    /// How many retained messages the broker counts but has not sent, or null if it shows no count.
    /// Mosquitto's count includes those in <c>$SYS</c>.
    /// </summary>
    public int? Missing => Count is { } total ? Math.Max(0, total - Present.Count()) : null;

    /// <summary>An outdated count could hide missing messages behind as many new ones.</summary>
    public bool HasAll => _uptimes > 1 && Count == Present.Count();

    private int? Count => _received.TryGetValue(CountName, out var count)
        && int.TryParse(count.Payload.Span, CultureInfo.InvariantCulture, out var total)
            ? total
            : null;

    /// <summary>A deletion that arrives meanwhile is an empty message.</summary>
    private IEnumerable<ClientMessage> Present =>
        _received.Values.Where(message => !message.Payload.IsEmpty);

    /// <exception cref="CommandException">The broker is unreachable, or refuses.</exception>
    public async Task ReadAsync(IReadOnlyList<string> filters, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, _silence.Token);
        _client.ApplicationMessageReceivedAsync += KeepAsync;
        _client.DisconnectedAsync += NoteDisconnectionAsync;
        try
        {
            await ConnectAsync(either.Token);
            await TrySubscribeAsync(SystemFilter, either.Token);
            await ReadFiltersAsync(filters, either.Token);
            await _client.DisconnectAsync(new(), either.Token);
        }
        catch (Exception e) when (!stop.IsCancellationRequested
            && e is MqttCommunicationException or MqttCommunicationTimedOutException
                or MqttProtocolViolationException or SocketException or OperationCanceledException)
        {
            var cause = _silence.IsCancellationRequested
                ? "It does not answer"
                : (_disconnection ?? e).GetBaseException().Message.TrimEnd('.');
            throw new CommandException(
                ExitCode.Unreachable, "broker-unreachable",
                $"The broker at {broker.Address.OriginalString} cannot be read, and nothing was "
                + $"copied. {cause}. Check the port, which needs mqtts:// if it has TLS, and "
                + "cannot be one for WebSocket.",
                e);
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        _silence.Dispose();
    }

    private async Task ConnectAsync(CancellationToken stop)
    {
        _silence.CancelAfter(SilenceMax);
        var id = $"gossip-copy-{RandomNumberGenerator.GetHexString(10, lowercase: true)}";
        var answer =
            await _client.ConnectAsync(broker.CreateOptions(id, MqttProtocolVersion.V500), stop);
        if (answer.ResultCode == MqttClientConnectResultCode.UnsupportedProtocolVersion)
        {
            _isVersion5 = false;
            var older = broker.CreateOptions(id, MqttProtocolVersion.V311);
            answer = await _client.ConnectAsync(older, stop);
        }

        if (answer.ResultCode != MqttClientConnectResultCode.Success)
        {
            throw Refused($"the connection ({answer.ResultCode})");
        }
    }

    /// <summary>A broker that drops messages for a slow reader may send them at the next try.
    /// </summary>
    private async Task ReadFiltersAsync(IReadOnlyList<string> filters, CancellationToken stop)
    {
        int names;
        do
        {
            names = _received.Count;
            foreach (var filter in filters)
            {
                await ReadFilterAsync(filter, stop);
            }

            await WaitForFreshCountAsync(stop);
        }
        while (_received.Count > names && _received.Count >= QueuedMax && Missing != 0);
    }

    private async Task ReadFilterAsync(string filter, CancellationToken stop)
    {
        if (!await TrySubscribeAsync(filter, stop))
        {
            throw Refused($"the filter '{filter}'");
        }

        int names;
        do
        {
            await WaitForSentAsync(stop);
            names = _received.Count;
            await Task.Delay(Quiet, time, stop);
            await WaitForSentAsync(stop);
        }
        while (_received.Count > names);
    }

    /// <summary>A broker renews its count together with its uptime, but only if it has changed.
    /// </summary>
    private async Task WaitForFreshCountAsync(CancellationToken stop)
    {
        var start = time.GetTimestamp();
        while (_uptimes == 1 && time.GetElapsedTime(start) < RenewalMax)
        {
            await Task.Delay(Quiet, time, stop);
            await WaitForSentAsync(stop);
        }
    }

    /// <summary>The answer to a ping follows all that the broker has begun to send.</summary>
    private async Task WaitForSentAsync(CancellationToken stop)
    {
        Task answer;
        do
        {
            answer = _client.PingAsync(stop);
            await Task.WhenAny(answer, Task.Delay(PingInterval, time, stop));
            stop.ThrowIfCancellationRequested();
        }
        while (!answer.IsCompleted);

        await answer;
        _silence.CancelAfter(SilenceMax);
    }

    /// <summary>With QoS 2, each message arrives with the QoS that it was published with.</summary>
    private async Task<bool> TrySubscribeAsync(string filter, CancellationToken stop)
    {
        var options = new MqttClientSubscribeOptionsBuilder().WithTopicFilter(
            filter, MqttQualityOfServiceLevel.ExactlyOnce, retainAsPublished: _isVersion5);
        var answer = await _client.SubscribeAsync(options.Build(), stop);
        return answer.Items.Single().ResultCode <= MqttClientSubscribeResultCode.GrantedQoS2;
    }

    private Task KeepAsync(MqttApplicationMessageReceivedEventArgs received)
    {
        if (received.ApplicationMessage is { Retain: true } message)
        {
            if (!_received.ContainsKey(message.Topic))
            {
                _silence.CancelAfter(SilenceMax);
            }

            _uptimes += message.Topic == UptimeName ? 1 : 0;
            var headers = ClientMessage.HeadersOf(MqttPublishPacketFactory.Create(message));
            headers[MqttHeaders.Copied] = "true";
            var expiry = message.MessageExpiryInterval;
            _received[message.Topic] = new(
                message.Topic, message.Payload.ToArray(), headers, IsRetained: true,
                expiry > 0 ? TimeSpan.FromSeconds(expiry) : null);
        }

        return Task.CompletedTask;
    }

    private Task NoteDisconnectionAsync(MqttClientDisconnectedEventArgs end)
    {
        _disconnection =
            end.Exception ?? new IOException($"It has closed the connection ({end.Reason}).");
        return Task.CompletedTask;
    }

    private CommandException Refused(string what) => new(
        ExitCode.Refused, "broker-refused",
        $"The broker at {broker.Address.OriginalString} has refused {what}. Pass the credentials "
        + "of a user who may read the retained messages.");
}
