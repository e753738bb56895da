using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using MQTTnet;
using MQTTnet.Exceptions;
using MQTTnet.Formatter;
using MQTTnet.Protocol;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>A client with fixed credentials, which knows nothing about its broker.</summary>
/// <param name="Id">The client id.</param>
/// <param name="Listener">The index of its listener's address.</param>
/// <param name="User">The user name, or null for none.</param>
/// <param name="Password">The password, or null for none.</param>
internal sealed record Device(string Id, int Listener, string? User = null, string? Password = null)
{
    public const string LastName = "done";

    public X509Certificate2? Certificate { get; init; }

    public MqttProtocolVersion Version { get; init; } = MqttProtocolVersion.V500;

    /// <summary>Returns null if the broker refuses the device, in whatever way.</summary>
    public async Task<Connection?> ConnectAsync(Uri[] listeners)
    {
        var client = new MqttClientFactory().CreateMqttClient();
        var connection = new Connection(client);
        try
        {
            await client.ConnectAsync(OptionsFor(listeners[Listener]));
        }
        catch (MqttCommunicationException)
        {
            // A refused certificate ends the connection without an answer.
        }

        if (client.IsConnected)
        {
            return connection;
        }

        connection.Dispose();
        return null;
    }

    private MqttClientOptions OptionsFor(Uri address)
    {
        var options = new MqttClientOptionsBuilder()
            .WithClientId(Id).WithProtocolVersion(Version).WithTimeout(GossipProcess.Deadline)
            .WithKeepAlivePeriod(TimeSpan.FromHours(1));
        _ = address.Scheme is "ws"
            ? options.WithWebSocketServer(socket => socket.WithUri($"{address}"))
            : options.WithTcpServer(address.Host, address.Port);
        if (User is not null)
        {
            options.WithCredentials(User, Password);
        }

        return options.WithTlsOptions(tls => tls.UseTls(address.Scheme is "mqtts")
            .WithCertificateValidationHandler(_ => true)
            .WithClientCertificates(Certificate is null ? [] : new[] { Certificate })).Build();
    }

    internal sealed class Connection : IDisposable
    {
        private const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;

        private readonly IMqttClient _client;
        private readonly Channel<MqttApplicationMessage> _messages =
            Channel.CreateUnbounded<MqttApplicationMessage>();

        public Connection(IMqttClient client)
        {
            _client = client;
            client.ApplicationMessageReceivedAsync +=
                e => _messages.Writer.WriteAsync(e.ApplicationMessage).AsTask();
        }

        public Task SubscribeAsync() => _client.SubscribeAsync("#", Qos);

        /// <summary>Returns false if the broker has closed the connection instead.</summary>
        public async Task<bool> PublishAsync(string name, string payload, bool retain = false)
        {
            try
            {
                await _client.PublishStringAsync(name, payload, Qos, retain);
                return true;
            }
            catch (MqttCommunicationException)
            {
                return false;
            }
        }

        /// <summary>Returns the messages before that to <see cref="LastName"/>.</summary>
        public async Task<List<string>> ReceiveAsync()
        {
            using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
            List<string> received = [];
            while (await _messages.Reader.ReadAsync(deadline.Token) is { Topic: not LastName } m)
            {
                var retained = m.Retain ? " (retained)" : "";
                received.Add($"{m.Topic} from {m.ConvertPayloadToString()}{retained}");
            }

            return received;
        }

        public void Dispose() => _client.Dispose();
    }
}
