using System.Diagnostics;
using Xunit;

namespace Gossip.Tests;

/// <summary>A fact that is skipped where a line for the shell fails: rights or programs lack.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ShellFactAttribute : FactAttribute
{
    public ShellFactAttribute(string probe)
    {
        if (OperatingSystem.IsWindows())
        {
            Skip = "It needs a Unix shell.";
            return;
        }

        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", $"exec >&2; {probe}"])
        {
            RedirectStandardError = true,
        })!;
        var said = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        Skip = shell.ExitCode == 0 ? null : $"It cannot run here: {said}";
    }
}
