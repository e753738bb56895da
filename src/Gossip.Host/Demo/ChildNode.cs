using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Demo;

/// <summary>Node process of a demo. Keeps the last lines that the process logged.</summary>
internal sealed class ChildNode : IDisposable
{
    private const int LogLinesMax = 20;

    private readonly Process _process;
    private readonly Action<string>? _heard;
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TaskCompletionSource<ReadyShape> _ready =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ChildNode(Process process, Action<string>? heard) =>
        (_process, _heard) = (process, heard);

    public IEnumerable<string> LastLog => _log;

    /// <summary>Process id.</summary>
    public int Id => _process.Id;

    /// <summary>
    /// Starts the gossip program. Its standard input ends with this process, and the node with it.
    /// </summary>
    /// <param name="arguments">Its command line.</param>
    /// <param name="heard">Gets each line that it logs; called from several threads.</param>
    public static ChildNode Start(
        IEnumerable<string> arguments, Action<string>? heard = null)
    {
        var program = FindProgram();
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (Path.GetFileNameWithoutExtension(program) == "dotnet")
        {
            start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "gossip.dll"));
        }

        foreach (var argument in arguments.Append("--json").Append("--until-input-ends"))
        {
            start.ArgumentList.Add(argument);
        }

        var child = new ChildNode(
            new Process { StartInfo = start, EnableRaisingEvents = true }, heard);
        child._process.OutputDataReceived += (_, line) => child.Hear(line.Data);
        child._process.ErrorDataReceived += (_, line) => child.Remember(line.Data);
        child._process.Exited += (_, _) => child._ready.TrySetException(CommandException.Failed(
            "node-failed",
            "A node exited before it was ready. Its last log lines are shown above."));
        child._process.Start();
        child._process.BeginOutputReadLine();
        child._process.BeginErrorReadLine();
        return child;
    }

    public async Task<ReadyShape> ReadyAsync(TimeSpan timeout, TimeProvider time)
    {
        try
        {
            return await _ready.Task.WaitAsync(timeout, time);
        }
        catch (TimeoutException)
        {
            throw CommandException.Failed("node-failed",
                $"A node was not ready within {timeout.TotalSeconds:F0} s.");
        }
    }

    /// <summary>Kills the node with SIGKILL, so that it cannot finish anything.</summary>
    public async Task KillAsync(CancellationToken stop)
    {
        _process.Kill();
        await _process.WaitForExitAsync(stop);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit(TimeSpan.FromSeconds(5));
        }

        _process.Dispose();
    }

    /// <summary>Path of this program, or of the gossip copied beside it (in tests).</summary>
    private static string FindProgram()
    {
        var self = Environment.ProcessPath!;
        var beside = Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows()
            ? "gossip.exe"
            : "gossip");
        return Path.GetFileNameWithoutExtension(self) is "gossip" || !File.Exists(beside)
            ? self
            : beside;
    }

    private void Hear(string? line)
    {
        if (line is null)
        {
            return;
        }

        if (line.StartsWith("{\"event\":\"ready\"", StringComparison.Ordinal)
            && JsonSerializer.Deserialize(line, CommandJson.Shared.ReadyShape) is { } ready)
        {
            _ready.TrySetResult(ready);
        }
        else
        {
            Remember(line);
        }
    }

    private void Remember(string? line)
    {
        if (line is not null)
        {
            _heard?.Invoke(line);
            _log.Enqueue(line);
            while (_log.Count > LogLinesMax)
            {
                _log.TryDequeue(out _);
            }
        }
    }
}
