using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Tests.Nodes;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>Runs a <see cref="TrialInstance"/>, and counts its events across restarts.</summary>
internal sealed class InstanceProcess(string[] settings)
{
    private readonly ConcurrentDictionary<string, int> _events = new();
    private Process? _process;

    public int CountOf(string name) => _events.GetValueOrDefault(name);

    /// <summary>Starts the process, and waits until it has committed an order.</summary>
    public Task StartAsync() => ExpectAsync("commit", () =>
    {
        var program = typeof(TrialInstance).Assembly.Location;
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [program, TrialInstance.Command, .. settings])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
        _process.OutputDataReceived +=
            (_, line) => _events.AddOrUpdate(line.Data ?? "", 1, (_, count) => count + 1);
        _process.BeginOutputReadLine();
    });

    /// <summary>Tells the process to go on to its next phase, and waits for its answer.</summary>
    public Task AdvanceAsync(string answer) =>
        ExpectAsync(answer, _process!.StandardInput.WriteLine);

    public Task ExpectAsync(string name, Action? cause = null)
    {
        var before = CountOf(name);
        cause?.Invoke();
        return Cluster.UntilAsync(
            () => _process!.HasExited
                ? throw new InvalidOperationException("An instance has ended by itself.")
                : Task.FromResult(CountOf(name) > before),
            () => $"An instance has not reported '{name}', only {string.Join(", ", _events)}.");
    }

    public async Task KillAsync()
    {
        using var process = _process;
        _process = null;
        process?.Kill();
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
    }
}
