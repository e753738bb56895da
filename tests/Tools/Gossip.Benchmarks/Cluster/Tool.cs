using System.Diagnostics;

namespace Gossip.Benchmarks.Cluster;

/// <summary>Runs programs of the system, such as <c>ip</c>.</summary>
internal static class Tool
{
    public static bool Exists(string name) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, name)));

    /// <summary>Runs a line for the shell.</summary>
    /// <exception cref="BenchmarkException">It failed, and what it said.</exception>
    public static async Task RunAsync(string line)
    {
        using var run = Process.Start(
            new ProcessStartInfo("sh", ["-ec", line]) { RedirectStandardError = true })!;
        var errors = await run.StandardError.ReadToEndAsync();
        await run.WaitForExitAsync();
        if (run.ExitCode != 0)
        {
            throw new BenchmarkException($"{line}: {errors.Trim()}");
        }
    }
}
