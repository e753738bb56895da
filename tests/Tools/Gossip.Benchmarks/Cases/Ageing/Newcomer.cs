using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>A process in which empty nodes catch up, one after the other.</summary>
internal sealed class Newcomer(string folder) : IDisposable
{
    /// <summary>The first one mostly measures the JIT compiler, which would hide a difference.
    /// </summary>
    private const int Attempts = 3;

    private readonly NodeProcess _process =
        NodeProcess.Launch(Path.Combine(folder, "newcomer"), AgeingWorker.Command);

    /// <summary>Returns the least CPU time from a start to the last delivery, in ms.</summary>
    public async Task<double> MeasureCatchUpAsync(string source, int messages)
    {
        var least = double.MaxValue;
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            if (Directory.Exists(_process.Directory))
            {
                Directory.Delete(_process.Directory, recursive: true);
            }

            var usage = new Usage([_process.Id], TimeProvider.System);
            await OpenAsync(source);
            await _process.AskAsync("wait", new() { ["messages"] = messages });
            least = Math.Min(least, 1000 * usage.Stop().CpuSeconds);
            await _process.AskAsync("close");
        }

        return least;
    }

    /// <summary>Starts the last node again, until a round has found it equal.</summary>
    public async Task ReconnectAsync(string source)
    {
        await OpenAsync(source);
        await _process.AskAsync("wait-until-equal");
        await _process.AskAsync("close");
    }

    public void Dispose() => _process.Dispose();

    private Task OpenAsync(string source) => _process.OpenAsync("", [source], 0, null);
}
