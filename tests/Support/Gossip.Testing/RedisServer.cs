using System.Diagnostics;

namespace Gossip.Tests;

/// <summary>A real Redis server on a loopback port, which stores nothing on disk.</summary>
internal sealed class RedisServer : IDisposable
{
    /// <summary>The probe for <see cref="ShellFactAttribute"/>.</summary>
    public const string Probe = "redis-server --version";

    private readonly Process _process;

    private RedisServer(Process process, int port) =>
        (_process, Address) = (process, $"127.0.0.1:{port}");

    public string Address { get; }

    public static async Task<RedisServer> StartAsync()
    {
        var port = Ports.Find(1)[0];

        // By default, Redis disconnects a subscriber that a busy machine has slowed down.
        string[] arguments =
        [
            "--bind", "127.0.0.1", "--port", $"{port}", "--save", "",
            "--client-output-buffer-limit", "pubsub", "0", "0", "0",
        ];
        var start = new ProcessStartInfo("redis-server", arguments)
        {
            RedirectStandardOutput = true,
        };
        var server = new RedisServer(Process.Start(start)!, port);
        List<string> lines = [];
        while (await server._process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
            {
                return server;
            }

            lines.Add(line);
        }

        server.Dispose();
        throw new InvalidOperationException($"Redis did not start: {string.Join('\n', lines)}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
