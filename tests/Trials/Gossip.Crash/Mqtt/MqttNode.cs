using System.Diagnostics;
using System.Net;
using Gossip.Host.Demo;
using Gossip.Host.Output;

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
        await _process.ReadyAsync(MqttRig.Deadline, TimeProvider.System);
    }

    /// <summary>Sends SIGKILL, and waits for the process to end.</summary>
    public void Kill()
    {
        _process?.Dispose();
        _process = null;
    }

    public Task PauseAsync() => RunAsync("kill", "-STOP", $"{_process!.Id}");

    public Task ResumeAsync() => RunAsync("kill", "-CONT", $"{_process!.Id}");

    /// <summary>Copies the data directory of the paused node, as a disk snapshot does.</summary>
    public Task TakeSnapshotAsync() => ReplaceAsync($"{data}.snapshot", source: data);

    /// <summary>Gives the killed node the data directory of its last snapshot.</summary>
    public Task RestoreAsync() => ReplaceAsync(data, source: $"{data}.snapshot");

    public ValueTask DisposeAsync()
    {
        Kill();
        return Proxy.DisposeAsync();
    }

    private static Task ReplaceAsync(string folder, string source)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        // File.Copy would refuse the files that the node has locked.
        return RunAsync("cp", "-a", source, folder);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw CommandException.Failed(
                "mqtt-fault-failed", $"'{program} {string.Join(' ', arguments)}' failed.");
        }
    }
}
