using System.Diagnostics;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>The program in tests/Releases/ReleasePeer, as a process on the libraries of a release.
/// </summary>
internal sealed class ReleasePeerProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _log;

    public ReleasePeerProcess(string release, string secretFile, string bootstrap)
    {
        var folder = Builds.FolderOf(release);

        // It runs with the dependencies of the release's command, and adds only FusionCache.
        string[] arguments =
        [
            "exec",
            "--runtimeconfig", Path.Combine(folder, "gossip.runtimeconfig.json"),
            "--depsfile", Path.Combine(folder, "gossip.deps.json"),
            "--additional-deps", Path.Combine(folder, "ReleasePeer.deps.json"),
            Path.Combine(folder, "ReleasePeer.dll"), secretFile, bootstrap,
        ];
        _process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _log = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Waits until the application has started, and returns the URL of its hub.</summary>
    public async Task<string> ReadUrlAsync() =>
        await _process.StandardOutput.ReadLineAsync().WaitAsync(GossipProcess.Deadline)
        ?? throw new InvalidOperationException($"The peer did not start:\n{await _log}");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
