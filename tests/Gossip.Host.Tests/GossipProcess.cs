using System.Diagnostics;
using System.Text.Json;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests;

/// <summary>The real executable in its own process, as a user starts it.</summary>
internal sealed class GossipProcess : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly Process _process;

    private Task _log = Task.CompletedTask;

    private GossipProcess(Process process) => _process = process;

    public string Api { get; private set; } = "";

    public string Did { get; private set; } = "";

    /// <summary>Where peers dial it.</summary>
    public string Listen { get; private set; } = "";

    /// <summary>Where MQTT clients connect, or null if the node has no MQTT listener.</summary>
    public Uri? Mqtt { get; private set; }

    public static GossipProcess Start(params string[] arguments) =>
        Start(AppContext.BaseDirectory, arguments);

    /// <summary>Starts the build in a folder, which may be that of an earlier release.</summary>
    private static GossipProcess Start(
        string build, string[] arguments, IEnumerable<string>? variables = null,
        int? openFilesMax = null)
    {
        var start = new ProcessStartInfo(OperatingSystem.IsLinux() ? "env" : "dotnet")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (OperatingSystem.IsLinux())
        {
            // Whoever runs the tests in the background has them ignore these, and .NET goes by it.
            start.ArgumentList.Add("--default-signal=HUP,INT");
            variables?.ToList().ForEach(start.ArgumentList.Add);
            if (openFilesMax is not null)
            {
                start.ArgumentList.Add("prlimit");
                start.ArgumentList.Add($"--nofile={openFilesMax}");
            }

            start.ArgumentList.Add("dotnet");
        }

        start.ArgumentList.Add(Path.Combine(build, "gossip.dll"));
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        if (arguments is ["seed" or "member", ..])
        {
            // How long a stop or an acknowledgement takes on a busy machine is no test's business.
            start.Environment["GOSSIP_TIMES_ACKS_TIMEOUT"] = "1 m";
            start.Environment["GOSSIP_TIMES_STOP_TIMEOUT"] = "1 m";
            AddRigDefaults(start, arguments);
        }

        return new(Process.Start(start)!);
    }

    /// <summary>A variable overrides the test's file, so those in the file are left out.</summary>
    private static void AddRigDefaults(ProcessStartInfo start, string[] arguments)
    {
        var file = arguments.SkipWhile(argument => argument != "--config").ElementAtOrDefault(1);
        var settings = File.Exists(file) ? File.ReadAllText(file) : "";
        var times = RigDefaults.Times;
        Add("network", "GOSSIP_NETWORK", RigDefaults.Network);
        Add("handshake-timeout", "GOSSIP_TIMES_HANDSHAKE_TIMEOUT", Format(times.HandshakeTimeout));
        Add("idle-timeout", "GOSSIP_TIMES_IDLE_TIMEOUT", Format(times.IdleTimeout));

        static string Format(TimeSpan time) => $"{(int)time.TotalSeconds} s";

        void Add(string key, string variable, string value)
        {
            if (!settings.Contains(key, StringComparison.Ordinal))
            {
                start.Environment[variable] = value;
            }
        }
    }

    /// <summary>A node on any free ports, once it is ready.</summary>
    public static Task<GossipProcess> StartNodeAsync(string data, params string[] more) =>
        StartReadyAsync(
        [
            "seed", "--json", "--data", data, "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
            .. more,
        ]);

    /// <summary>A node by its whole command line, with --json, once it is ready.</summary>
    public static Task<GossipProcess> StartReadyAsync(params string[] arguments) =>
        StartReadyAsync(TextWriter.Null, arguments);

    /// <summary>As above; what it logs goes to the writer, which outlives it.</summary>
    public static Task<GossipProcess> StartReadyAsync(TextWriter log, params string[] arguments) =>
        StartBuildAsync(AppContext.BaseDirectory, log, arguments);

    /// <summary>As above, with the build in a folder, and on Linux with NAME=value variables
    /// and a limit on open files.</summary>
    public static async Task<GossipProcess> StartBuildAsync(
        string build, TextWriter log, string[] arguments, IEnumerable<string>? variables = null,
        int? openFilesMax = null)
    {
        var node = Start(build, arguments, variables, openFilesMax);
        var errors = node.LogAsync(log);
        node._log = errors;
        var line = await node._process.StandardOutput.ReadLineAsync().WaitAsync(Deadline);
        using var ready = JsonDocument.Parse(line ?? throw new InvalidOperationException(
            $"The node ended before it was ready: {await errors}"));
        node.Api = ready.RootElement.GetProperty("api").GetString()!;
        node.Did = ready.RootElement.GetProperty("did").GetString()!;
        node.Listen = ready.RootElement.GetProperty("listen").GetString()!;
        if (ready.RootElement.TryGetProperty("mqtt", out var mqtt) && mqtt.GetArrayLength() > 0)
        {
            node.Mqtt = new(mqtt[0].GetString()!);
        }

        return node;
    }

    /// <summary>Gives the last lines.</summary>
    private async Task<string> LogAsync(TextWriter log)
    {
        var last = new Queue<string>();
        while (await _process.StandardError.ReadLineAsync() is { } line)
        {
            await log.WriteLineAsync(line);
            last.Enqueue(line);
            if (last.Count > 50)
            {
                last.Dequeue();
            }
        }

        return string.Join('\n', last);
    }

    /// <summary>Runs to the end.</summary>
    public static Task<(int Code, string Output, string Error)> RunAsync(
        params string[] arguments) => RunAsync("", arguments);

    public static async Task<(int Code, string Output, string Error)> RunAsync(
        string input, string[] arguments)
    {
        using var run = Start(arguments);
        var output = run._process.StandardOutput.ReadToEndAsync();
        var error = run._process.StandardError.ReadToEndAsync();
        await run.SendInputAsync(input).WaitAsync(Deadline);
        await run._process.WaitForExitAsync().WaitAsync(Deadline);
        return (run._process.ExitCode, await output, await error);
    }

    private async Task SendInputAsync(string input)
    {
        try
        {
            await using var writer = _process.StandardInput;
            await writer.WriteAsync(input);
        }
        catch (IOException)
        {
            // A command that refuses its input exits without reading the rest. The test judges it
            // by its exit code and output.
        }
    }

    public Task<string?> ReadLineAsync() =>
        _process.StandardOutput.ReadLineAsync().WaitAsync(Deadline);

    /// <summary>These signals, SIGTERM if none is named, then how it ended.</summary>
    public async Task<int> TerminateAsync(params string[] signals)
    {
        await SignalAsync([.. signals.DefaultIfEmpty("TERM")]);
        await _process.WaitForExitAsync().WaitAsync(Deadline);
        await _log;
        return _process.ExitCode;
    }

    /// <summary>One shell sends them all, so that none comes when the process is exiting.</summary>
    public async Task SignalAsync(params string[] signals)
    {
        var commands = signals.Select(signal => $"kill -{signal} {_process.Id}");
        using var kill = Process.Start("sh", ["-c", string.Join("; ", commands)]);
        await kill.WaitForExitAsync();
    }

    /// <summary>SIGKILL: the process gets no chance to finish anything.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WaitAsync(Deadline);
    }

    /// <summary>Nobody reads what it prints from now on; then how it ended.</summary>
    public async Task<int> StopReadingAsync()
    {
        _process.StandardOutput.Close();
        await _process.WaitForExitAsync().WaitAsync(Deadline);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        _process.Dispose();
    }
}
