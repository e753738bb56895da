using System.Diagnostics;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>
/// A bash in a temporary folder, which ends at the first command that fails. Its background jobs
/// end with it.
/// </summary>
internal sealed class Shell : IDisposable
{
    private readonly Process _bash;
    private readonly Task<string> _errors;

    public Shell()
    {
        _bash = Process.Start(new ProcessStartInfo("bash", ["-e"])
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _errors = _bash.StandardError.ReadToEndAsync();
        Enter("trap 'kill -9 $(jobs -pr) 2> /dev/null' EXIT");
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-shell-").FullName;

    public void Enter(string commands) => _bash.StandardInput.WriteLine(commands);

    /// <summary>Waits for the commands to end, and returns the lines that they printed.</summary>
    public Task<List<string>> RunAsync(string commands)
    {
        Enter($"{commands}\necho end-of-commands");
        return ReadUntilAsync("end-of-commands");
    }

    /// <summary>Returns the lines before the next one that has a prefix.</summary>
    public async Task<List<string>> ReadUntilAsync(string prefix)
    {
        List<string> lines = [];
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        using var killing = deadline.Token.Register(() => _bash.Kill(entireProcessTree: true));
        while (await _bash.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
        {
            if (line.StartsWith(prefix, StringComparison.Ordinal))
            {
                return lines;
            }

            lines.Add(line);
        }

        throw new InvalidOperationException($"{string.Join('\n', lines)}\n{await _errors}");
    }

    public void Dispose()
    {
        _bash.Kill(entireProcessTree: true);
        _errors.GetAwaiter().GetResult();
        _bash.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
