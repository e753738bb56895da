using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>A real Mosquitto, and the node that was imported from its configuration.</summary>
internal sealed partial class BothBrokers : IDisposable
{
    private readonly StringWriter _log = new();
    private readonly TextWriter _logWriter;
    private GossipProcess? _node;

    public BothBrokers()
    {
        _logWriter = TextWriter.Synchronized(_log);
        Shell.Enter($"umask 077\n{MosquittoShell.Service}");
    }

    public Shell Shell { get; } = new();

    /// <summary>The ports of Mosquitto's listeners, and then those of the node's.</summary>
    public int[][] Sides { get; private set; } = [];

    /// <summary>What the import has told its user.</summary>
    public string Notes { get; private set; } = "";

    /// <summary>The node's environment, as NAME=value.</summary>
    public string[] Variables { get; set; } = [];

    /// <summary>The exit code that the import must have.</summary>
    public int ExitCode { get; set; }

    private string Log
    {
        get
        {
            // A synchronized writer locks itself.
#pragma warning disable CA2002
            lock (_logWriter)
#pragma warning restore CA2002
            {
                return _log.ToString();
            }
        }
    }

    /// <summary>Starts both. Of the imported settings, only the ports are changed.</summary>
    /// <param name="listeners">The lines of each listener, separated by semicolons.</param>
    public async Task StartAsync(params string[] listeners)
    {
        var folder = Shell.Folder;
        Sides = [.. Ports.Find(2 * listeners.Length).Chunk(listeners.Length)];
        await File.WriteAllLinesAsync($"{folder}/mosquitto.conf", [
            $"user {Environment.UserName}", "per_listener_settings true",
            .. listeners.Zip(Sides[0], (lines, port) => $"listener {port} 127.0.0.1;{lines}")
                .SelectMany(lines => lines.Split(';'))]);
        await Shell.RunAsync("systemctl start mosquitto");

        (var code, var text, Notes) = await InProcess.RunAsync(
            "mqtt", "import", $"{folder}/mosquitto.conf", "--root", folder);
        Assert.True(code == ExitCode, Notes);
        text = Port().Replace(text, MoveToNode)
            .Replace("./gossip-data", folder, StringComparison.Ordinal);
        await File.WriteAllLinesAsync($"{folder}/node.conf", [
            text, "gossip.mqtt { start-timeout = 100 ms, connect-timeout = 5 m }"]);
        await InProcess.RunAsync(
            "token", "create", "--scope", "read", "--tokens", $"{folder}/api.tokens");
        string[] arguments =
        [
            "seed", "--json", "--data", $"{folder}/data", "--listen", "127.0.0.1:0",
            "--api", "127.0.0.1:0", "--config", $"{folder}/node.conf",
        ];
        _node = await GossipProcess.StartBuildAsync(
            AppContext.BaseDirectory, _logWriter, arguments, Variables);
    }

    /// <summary>
    /// Runs commands against each broker, whose ports are in $p0, $p1 and so on. Returns what they
    /// print, which must be the same for both.
    /// </summary>
    public async Task<List<string>> CompareAsync(string commands)
    {
        var expected = await RunAtAsync(Sides[0], commands);
        var actual = await RunAtAsync(Sides[1], commands);
        Assert.True(
            expected.SequenceEqual(actual),
            $"Mosquitto: {string.Join('|', expected)}\nNode: {string.Join('|', actual)}\n{Log}");
        return actual;
    }

    public async Task SendSighupAsync()
    {
        await Shell.RunAsync("kill -HUP $mosquitto");
        await _node!.SignalAsync("HUP");
    }

    public async Task WaitForLogAsync(string text)
    {
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        while (!Log.Contains(text, StringComparison.Ordinal))
        {
            Assert.False(deadline.IsCancellationRequested, $"The log lacks '{text}':\n{Log}");
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }
    }

    public void Dispose()
    {
        _node?.Dispose();
        Shell.Dispose();
        _logWriter.Dispose();
        _log.Dispose();
    }

    [GeneratedRegex(@"(?<=//127\.0\.0\.1:)\d+")]
    private static partial Regex Port();

    private string MoveToNode(Match port) =>
        $"{Sides[1][Array.IndexOf(Sides[0], int.Parse(port.Value, CultureInfo.InvariantCulture))]}";

    private Task<List<string>> RunAtAsync(int[] ports, string commands) => Shell.RunAsync(
        $"{string.Join(' ', ports.Select((port, index) => $"p{index}={port}"))}\n{commands}");
}
