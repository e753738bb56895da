using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cluster;

/// <summary>One node in a process of its own, driven line by line.</summary>
internal sealed class NodeProcess : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly Process _process;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly long _launched = TimeProvider.System.GetTimestamp();

    private NodeProcess(Process process, string directory) =>
        (_process, Directory, Id) = (process, directory, process.Id);

    public int Id { get; }

    public string Directory { get; }

    public string Address { get; private set; } = "";

    /// <summary>The <see cref="ShapingProxy"/> in front of the node; null for none.</summary>
    public string? ProxyAddress { get; set; }

    /// <summary>The number of topics over which the node spreads its payloads.</summary>
    public int Topics { get; set; } = 1;

    /// <summary>Whether the process has a subscriber. A node without one still replicates.
    /// </summary>
    public bool Subscribes { get; set; } = true;

    /// <summary>The value of the setting <c>transport</c>.</summary>
    public string Transport { get; set; } = "tcp";

    /// <summary>The connection string of its PostgreSQL database, if it has one.</summary>
    public string? Database { get; set; }

    /// <summary>From the launch of the process to a node that is ready.</summary>
    public double ReadySeconds { get; private set; }

    public double ReadyCpuSeconds { get; private set; }

    /// <summary>Starts a process, in which no node runs yet.</summary>
    /// <param name="directory">For the node's data.</param>
    /// <param name="command">Runs a <see cref="WorkerLoop"/>.</param>
    public static NodeProcess Launch(string directory, string[] command) => new(
        Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!,
        directory);

    /// <summary>
    /// Starts the node in its process, also after a question "close". A subscriber in it counts
    /// what is published in this phase and delivered after a position; without one, after all that
    /// is there when the node has started.
    /// </summary>
    public async Task OpenAsync(
        string listen, IEnumerable<string> bootstrap, int phase, long? after,
        bool isOverlay = false)
    {
        var ready = await AskAsync("start", new()
        {
            ["directory"] = Directory,
            ["listen"] = listen,
            ["bootstrap"] = new JsonArray([.. bootstrap.Select(b => (JsonNode)b)]),
            ["phase"] = phase,
            ["after"] = after,
            ["overlay"] = isOverlay,
            ["proxy"] = ProxyAddress,
            ["topics"] = Topics,
            ["subscribes"] = Subscribes,
            ["transport"] = Transport,
            ["database"] = Database,
        });
        Address = ready["address"]!.GetValue<string>();
        ReadySeconds = TimeProvider.System.GetElapsedTime(_launched).TotalSeconds;
        ReadyCpuSeconds = Machine.CpuSeconds(Id);
    }

    /// <summary>One question, one answer.</summary>
    public async Task<JsonObject> AskAsync(string what, JsonObject? with = null)
    {
        await _turn.WaitAsync();
        try
        {
            var question = with ?? [];
            question["do"] = what;
            await _process.StandardInput.WriteLineAsync(question.ToJsonString());
            await _process.StandardInput.FlushAsync();
            var answer = await ReadAsync(what);
            return answer["error"] is { } error
                ? throw new BenchmarkException($"'{what}' failed: {error}")
                : answer;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Reads the next line of JSON that the process prints.</summary>
    /// <param name="what">What it is doing, for the error.</param>
    public async Task<JsonObject> ReadAsync(string what) => JsonNode.Parse(
        await _process.StandardOutput.ReadLineAsync().WaitAsync(Deadline)
            ?? throw new BenchmarkException($"A node process ended at '{what}'."))!.AsObject();

    /// <summary>In order.</summary>
    public async Task StopAsync()
    {
        await AskAsync("stop");
        await _process.WaitForExitAsync().WaitAsync(Deadline);
    }

    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WaitAsync(Deadline);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        _process.Dispose();
        _turn.Dispose();
    }
}

/// <summary>A figure could not be taken; the message says why.</summary>
internal sealed class BenchmarkException(string message) : Exception(message);
