using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Gossip.Host.Contracts;

namespace Gossip.Crash;

/// <summary>Runs the trial in containers. <c>.ci/containers</c> builds its images and calls it.
/// </summary>
internal static class ContainerCommand
{
    public const string Verb = "containers";

    private const int DefaultRate = 20;

    public static Task<int> RunAsync(string[] arguments) => arguments switch
    {
        ["--rate", var rate, .. var names] =>
            RunAsync(names, int.Parse(rate, CultureInfo.InvariantCulture)),
        _ => RunAsync(arguments, DefaultRate),
    };

    /// <summary>Runs the named workloads, or all if there is no name.</summary>
    private static async Task<int> RunAsync(string[] names, int rate)
    {
        if (names.Except(Workload.Names).Any())
        {
            Console.Error.WriteLine($"The workloads are: {string.Join(", ", Workload.Names)}.");
            return ExitCode.Usage;
        }

        // The server and the containers would outlive a process that the signal has ended.
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Cancel);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Cancel);
        var hasPassed = true;
        foreach (var name in names.Length == 0 ? Workload.Names : names)
        {
            hasPassed &= !stop.IsCancellationRequested && await TryAsync(name, rate, stop.Token);
        }

        return hasPassed ? ExitCode.Done : ExitCode.Failed;

        void Cancel(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
    }

    private static async Task<bool> TryAsync(string name, int rate, CancellationToken stop)
    {
        var workload = await Workload.ReadAsync(name) with { Rate = rate };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await using var rig = new ContainerRig(name, end.Token);
        try
        {
            await rig.StartAsync(workload.HasDatabase);
            var report = await new ContainerRun(rig, workload).RunAsync();
            Console.WriteLine(JsonSerializer.Serialize(report, CrashJson.Shared.ContainerReport));
            return true;
        }
        catch (Exception e)
        {
            rig.Note($"FAILED: {(e is ContainerTrialException ? e.Message : e)}");
            return false;
        }
        finally
        {
            await end.CancelAsync();
        }
    }
}
