using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Lifecycle;

/// <summary>A process of the application in tests/Support/LimitedService.</summary>
internal sealed class LimitedProcess : IDisposable
{
    private const string Name = "LimitedService";

    private static readonly string Service = Path.GetFullPath(Path.Combine(
        AppContext.BaseDirectory, "..", "..", Name,
        new DirectoryInfo(AppContext.BaseDirectory).Name, $"{Name}.dll"));

    private readonly ConcurrentQueue<string?> _lines = new();
    private readonly Process _process;

    public LimitedProcess(string[] arguments, long? heapBytes = null)
    {
        var start = new ProcessStartInfo("dotnet", [Service, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (heapBytes is not null)
        {
            start.Environment["DOTNET_GCHeapHardLimit"] = $"{heapBytes:X}";
        }

        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    public Task WaitForLineAsync(string line) =>
        Cluster.UntilAsync(() => Task.FromResult(_lines.Contains(line)), () => Output);

    public async Task AssertExitAsync(int code)
    {
        await Cluster.UntilAsync(() => Task.FromResult(_process.HasExited), () => Output);
        await _process.WaitForExitAsync();
        Assert.True(_process.ExitCode == code, $"Exit code {_process.ExitCode}:\n{Output}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
