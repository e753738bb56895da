using System.Net;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using MQTTnet.Server;

namespace Gossip.Benchmarks.Peers;

/// <summary>A server made of MQTTnet alone, which shows the least that MQTT costs in .NET.
/// </summary>
internal sealed class MqttnetWorker : WorkerLoop
{
    public const string Verb = "mqttnet";

    private MqttServer _server = null!;

    protected override async Task<string> StartAsync(string[] others, JsonObject question)
    {
        var listen = IPEndPoint.Parse((string)question["listen"]!);
        var options = new MqttServerOptionsBuilder()
            .WithDefaultEndpoint()
            .WithDefaultEndpointBoundIPAddress(listen.Address)
            .WithDefaultEndpointBoundIPV6Address(IPAddress.None)
            .WithDefaultEndpointPort(listen.Port)
            .WithPersistentSessions()
            .Build();
        _server = new MqttServerFactory().CreateMqttServer(options);
        await _server.StartAsync();
        return $"mqtt://{listen}";
    }

    protected override Task PublishAsync(byte[] payload) =>
        throw new BenchmarkException("Publish to this server with an MQTT client.");
}
