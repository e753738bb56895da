using System.Net;
using Gossip.Host.Demo;

namespace Gossip.Crash;

/// <summary>
/// A node process with an MQTT listener. Its peer reaches it through a proxy that can be cut.
/// </summary>
internal sealed class MqttNode(string data, int peerPort, int mqttPort, Action<string> log)
    : IAsyncDisposable
{
    /// <summary>Far below the default, so that short faults already cause wills.</summary>
    public static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(2);

    private ChildNode? _process;

    public TcpProxy Proxy { get; } = new(new(IPAddress.Loopback, peerPort));

    public Uri Address { get; } = new($"mqtt://127.0.0.1:{mqttPort}");

    public async Task StartAsync(MqttNode peer)
    {
        await File.WriteAllTextAsync($"{data}.conf", $"""
            gossip.log-level = warn
            gossip.mqtt.node-timeout = {NodeTimeout.Seconds} s
            """);
        _process = ChildNode.Start(
            [
                "member", "--data", data, "--config", $"{data}.conf", "--network", "mqtt-trial",
                "--listen", $"127.0.0.1:{peerPort}", "--advertise", Proxy.Address,
                "--bootstrap", peer.Proxy.Address, "--api", "127.0.0.1:0",
                "--mqtt", Address.Authority,
            ],
            log);
        await _process.ReadyAsync(MqttRun.Deadline, TimeProvider.System);
    }

    /// <summary>Sends SIGKILL, and waits for the process to end.</summary>
    public void Kill()
    {
        _process?.Dispose();
        _process = null;
    }

    public ValueTask DisposeAsync()
    {
        Kill();
        return Proxy.DisposeAsync();
    }
}
