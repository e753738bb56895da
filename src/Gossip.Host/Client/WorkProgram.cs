using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>The program of <c>gossip work</c>. It is started directly, without a shell.</summary>
/// <param name="command">The program and its arguments.</param>
/// <param name="divertsOutput">Whether its standard output goes to standard error.</param>
/// <param name="time">The clock.</param>
internal sealed class WorkProgram(string[] command, bool divertsOutput, TimeProvider time)
{
    /// <summary>A dead letter keeps 1,000 characters of the error, with the exit code.</summary>
    private const int ErrorBytesMax = 900;

    /// <summary>A process that the program left behind can keep its pipes open.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    private readonly string _file = Locate(command[0]);

    /// <summary>Returns the exit code and the end of standard error.</summary>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public async Task<(int Code, string Error)> RunAsync(
        byte[] input, Dictionary<string, string> variables)
    {
        using var process = Start(variables);
        byte[] end = [];
        var pipes = Task.WhenAll(
            WriteAsync(process.StandardInput.BaseStream, input),
            ForwardAsync(process.StandardError.BaseStream, chunk =>
                end = [.. end.Concat(chunk).TakeLast(ErrorBytesMax)]),
            divertsOutput
                ? ForwardAsync(process.StandardOutput.BaseStream, _ => { })
                : Task.CompletedTask);
        await process.WaitForExitAsync();

        // A program need not read its input, so a broken pipe is not an error.
        await pipes.WaitAsync(DrainTimeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (process.ExitCode, Encoding.UTF8.GetString(end).Trim());
    }

    /// <summary>Searches as a shell does. .NET would prefer a file in the current directory.
    /// </summary>
    private static string Locate(string name)
    {
        if (OperatingSystem.IsWindows())
        {
            return name;
        }

        string[] folders = name.Contains('/', StringComparison.Ordinal)
            ? ["."]
            : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        return folders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists)
            is { } file
            ? Path.GetFullPath(file)
            : throw CommandException.Usage($"The program '{name}' was not found.");
    }

    private static async Task WriteAsync(Stream pipe, byte[] input)
    {
        await using (pipe)
        {
            await pipe.WriteAsync(input);
        }
    }

    private static async Task ForwardAsync(Stream pipe, Action<ArraySegment<byte>> note)
    {
        await using (pipe)
        {
            await using var error = StandardStream.IsClosed(StandardStream.Error)
                ? Stream.Null
                : Console.OpenStandardError();
            var buffer = new byte[4096];
            for (int read; (read = await pipe.ReadAsync(buffer)) > 0;)
            {
                note(new(buffer, 0, read));
                await error.WriteAsync(buffer.AsMemory(0, read));
            }
        }
    }

    private Process Start(Dictionary<string, string> variables)
    {
        var start = new ProcessStartInfo(_file, command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = divertsOutput,
            RedirectStandardError = true,
        };

        // The program uses the HTTP API, and needs no secret of the node.
        start.Environment.Remove(OptionKey.VariableOf("member-secret"));
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw CommandException.Usage(e.Message);
        }
    }
}
