using System.Diagnostics;
using System.Text.Json;

namespace Gossip.NodeSimulation;

/// <summary>Runs stories one after another in a <see cref="Worker"/>.</summary>
internal sealed class Simulator : IDisposable
{
    /// <summary>Static fields of libraries keep killed nodes alive, so a worker grows.</summary>
    private const long WorkerBytesMax = 2L << 30;

    /// <summary>A story takes seconds. This ends one in which a thread blocks or spins.</summary>
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A worker that uses less than this in <see cref="HangTimeout"/> is blocked.
    /// </summary>
    private static readonly TimeSpan IdleCpuTime = TimeSpan.FromSeconds(2);

    private readonly string _directory =
        Path.Combine(ChooseFileSystem(), $"gossip-simulation-{Path.GetRandomFileName()}");

    private Process? _worker;

    public Outcome Run(Story story)
    {
        _worker ??= StartWorker();
        _worker.StandardInput.WriteLine(JsonSerializer.Serialize(StoryFormat.Write(story)));
        string? answer;
        using (KillIfHung(_worker))
        {
            answer = _worker.StandardOutput.ReadLine();
        }

        _worker.Refresh();
        if (answer is null || _worker.WorkingSet64 > WorkerBytesMax)
        {
            Dispose();
        }

        return answer is null
            ? new([new("simulation.failed", $"The worker crashed, or hung for {HangTimeout}.")], "")
            : JsonSerializer.Deserialize<Outcome>(answer)!;
    }

    public void Dispose()
    {
        _worker?.Kill();
        _worker?.WaitForExit();
        _worker?.Dispose();
        _worker = null;
        if (Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    /// <summary>
    /// Judges by the CPU time that the worker uses, so that a busy machine fails no story.
    /// </summary>
    private static ITimer KillIfHung(Process worker)
    {
        var first = worker.TotalProcessorTime;
        var last = first;
        return TimeProvider.System.CreateTimer(Check, null, HangTimeout, HangTimeout);

        void Check(object? state)
        {
            var used = worker.TotalProcessorTime;
            if (used - last < IdleCpuTime || used - first > HangTimeout)
            {
                worker.Kill();
            }

            last = used;
        }
    }

    /// <summary>A flush costs nothing in memory. Containers often have too little of it there.
    /// </summary>
    private static string ChooseFileSystem() =>
        new DriveInfo("/dev/shm") is { IsReady: true, AvailableFreeSpace: > 1L << 30 } memory
            ? memory.Name
            : Path.GetTempPath();

    private Process StartWorker()
    {
        var program = typeof(Worker).Assembly.Location;
        return Process.Start(new ProcessStartInfo("dotnet", [program, Worker.Argument, _directory])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                // Collections and parallel loops must not depend on the real machine's size.
                ["DOTNET_PROCESSOR_COUNT"] = "1",

                // This protection makes compiling slower, which is most of a short run.
                ["DOTNET_EnableWriteXorExecute"] = "0",
            },
        })!;
    }
}
