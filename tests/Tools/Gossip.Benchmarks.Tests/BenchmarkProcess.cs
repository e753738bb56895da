using System.Diagnostics;
using System.Text.Json;

namespace Gossip.Benchmarks.Tests;

/// <summary>Runs the benchmarks as a person does.</summary>
internal static class BenchmarkProcess
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(6);

    public static JsonElement[] Figures(string output) =>
    [
        .. output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line)),
    ];

    public static async Task<(int Code, string Output, string Error)> RunAsync(
        params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "Gossip.Benchmarks.dll"));
        arguments.ToList().ForEach(start.ArgumentList.Add);
        using var run = Process.Start(start)!;
        try
        {
            var output = run.StandardOutput.ReadToEndAsync();
            var error = run.StandardError.ReadToEndAsync();
            await run.WaitForExitAsync().WaitAsync(Deadline);
            return (run.ExitCode, await output, await error);
        }
        finally
        {
            if (!run.HasExited)
            {
                run.Kill(entireProcessTree: true);
            }
        }
    }
}
