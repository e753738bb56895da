using System.Diagnostics;

namespace Gossip.Crash;

/// <summary>Runs a program such as Podman to its end.</summary>
internal static class Tool
{
    /// <summary>Returns the output, and throws if the program fails.</summary>
    public static async Task<string> RunAsync(params string[] command)
    {
        var (code, output, errors) = await TryAsync(command, CancellationToken.None);
        return code == 0
            ? output.Trim()
            : throw new InvalidOperationException($"{string.Join(' ', command)}: {errors}");
    }

    public static async Task<(int Code, string Output, string Errors)> TryAsync(
        string[] command, CancellationToken stop)
    {
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        using var kill = stop.Register(process.Kill);
        var output = process.StandardOutput.ReadToEndAsync(stop);
        var errors = process.StandardError.ReadToEndAsync(stop);
        await process.WaitForExitAsync(stop);
        return (process.ExitCode, await output, await errors);
    }
}
