using System.Runtime.InteropServices;
using System.Text.Json;
using Gossip.Host.Contracts;

namespace Gossip.Crash;

/// <summary>Runs the trial in containers. <c>.ci/containers</c> builds its images and calls it.
/// </summary>
internal static class ContainerCommand
{
    public const string Verb = "containers";

    /// <param name="names">The workloads to run, or none for all.</param>
    public static async Task<int> RunAsync(string[] names)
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
            hasPassed &= !stop.IsCancellationRequested && await TryAsync(name, stop.Token);
        }

        return hasPassed ? ExitCode.Done : ExitCode.Failed;

        void Cancel(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
    }

    private static async Task<bool> TryAsync(string name, CancellationToken stop)
    {
        var workload = await Workload.ReadAsync(name);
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
