using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests.Differential;

/// <summary>A Mosquitto process on a loopback port of its own.</summary>
internal sealed class Mosquitto(Process process, string configuration, Uri address) : IDisposable
{
    public const string Program = "/usr/sbin/mosquitto";

    public Uri Address => address;

    public static async Task<Mosquitto> StartAsync(
        string settings = "", string access = "allow_anonymous true")
    {
        var port = Ports.Find(1)[0];
        var path = Path.GetTempFileName();

        // Without duplicates, a 3.1.1 client gets the QoS of any one of its matching subscriptions.
        await File.WriteAllTextAsync(path, $"""
            listener {port} 127.0.0.1
            {access}
            allow_duplicate_messages true
            max_inflight_messages 1000
            set_tcp_nodelay true
            user {Environment.UserName}
            {settings}
            """);
        var process = Process.Start(
            new ProcessStartInfo(Program, ["-c", path]) { RedirectStandardError = true })!;
        var server = new Mosquitto(process, path, new($"mqtt://127.0.0.1:{port}"));
        var running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.EndsWith(" running", StringComparison.Ordinal) == true)
            {
                running.TrySetResult();
            }
        };
        process.BeginErrorReadLine();
        try
        {
            await running.Task.WaitAsync(Brokers.Patience);
            return server;
        }
        catch (TimeoutException)
        {
            server.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
        File.Delete(configuration);
    }
}
