using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Gossip.Host.Tests.Api;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet;
using MQTTnet.Protocol;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>A node in memory, with the command's API and MQTT listener on free ports.</summary>
internal sealed class MqttRig(ApiRig api, MqttServer server) : IAsyncDisposable
{
    private readonly List<Client> _clients = [];

    public ApiRig Api => api;

    public Uri Address => new(server.Addresses[0]);

    public static async Task<MqttRig> StartAsync(
        Settings settings, string scheme = "mqtt", TimeProvider? apiTime = null)
    {
        var api = await ApiRig.StartAsync(settings.Http, apiTime: apiTime);
        var mqtt = settings.Mqtt with { Listen = [new(scheme, new(IPAddress.Loopback, 0))] };
        var server = await MqttServer.StartAsync(
            api.Node, settings with { Mqtt = mqtt }, api.Server, NullLoggerFactory.Instance,
            TimeProvider.System, default);
        return new(api, server!);
    }

    /// <summary>Writes a self-signed certificate for 127.0.0.1, and its key.</summary>
    public static (string Certificate, string Key) WriteCertificate(string folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=mqtt", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var path = Path.Combine(folder, "mqtt");
        File.WriteAllText($"{path}.crt", certificate.ExportCertificatePem());
        PrivateFile.Write($"{path}.key", key.ExportPkcs8PrivateKeyPem(), replaces: true);
        return ($"{path}.crt", $"{path}.key");
    }

    /// <summary>Connects with version 5. The client is also returned if it was refused.</summary>
    public async Task<Client> ConnectAsync(
        string? token = null, string id = "", uint sessionSeconds = 0)
    {
        var client = await ConnectAsync(Address, token, id, sessionSeconds);
        _clients.Add(client);
        return client;
    }

    /// <summary>Connects to any listener. The caller disposes of the client.</summary>
    public static async Task<Client> ConnectAsync(
        Uri address, string? token, string id = "", uint sessionSeconds = 0)
    {
        var inner = new MqttClientFactory().CreateMqttClient();
        var options = new MqttClientOptionsBuilder()
            .WithTcpServer(address.Host, address.Port).WithClientId(id)
            .WithCredentials("any", token).WithSessionExpiryInterval(sessionSeconds)
            .WithKeepAlivePeriod(TimeSpan.FromHours(1));
        return new(inner) { Answer = await inner.ConnectAsync(options.Build()) };
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await server.DisposeAsync();
        await api.DisposeAsync();
    }

    /// <summary>Returns reason codes by their names.</summary>
    internal sealed class Client : IDisposable
    {
        private const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;

        private readonly IMqttClient _inner;
        private readonly Channel<string> _events = Channel.CreateUnbounded<string>();

        public Client(IMqttClient inner)
        {
            _inner = inner;
            inner.ApplicationMessageReceivedAsync +=
                e => _events.Writer.WriteAsync(e.ApplicationMessage.Topic).AsTask();
            inner.DisconnectedAsync += e => _events.Writer.WriteAsync($"{e.Reason}").AsTask();
        }

        public required MqttClientConnectResult Answer { get; init; }

        public string Result => $"{Answer.ResultCode}";

        public void Dispose() => _inner.Dispose();

        public async Task<string> PublishAsync(
            string name, string payload = "", string? responseTopic = null)
        {
            try
            {
                var result = await _inner.PublishAsync(new MqttApplicationMessageBuilder()
                    .WithTopic(name).WithPayload(payload).WithQualityOfServiceLevel(Qos)
                    .WithResponseTopic(responseTopic).Build());
                return result.IsSuccess ? "Success" : $"{result.ReasonCode}";
            }
            catch (MQTTnet.Exceptions.MqttCommunicationException)
            {
                return await NextAsync();
            }
        }

        public async Task<string> SubscribeAsync(string filter) =>
            $"{(await _inner.SubscribeAsync(filter, Qos)).Items.Single().ResultCode}";

        /// <summary>Returns the next message's name, or why the connection ended.</summary>
        public Task<string> NextAsync() =>
            _events.Reader.ReadAsync().AsTask().WaitAsync(GossipProcess.Deadline);
    }
}
