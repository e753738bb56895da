using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>
/// Runs instances without disks on one PostgreSQL server, and deploys, kills and freezes them under
/// load. It checks the ledger after each fault, and keeps the logs if a check fails.
/// </summary>
internal sealed class SeatRun(
    IReadOnlyList<SeatFault> plan, int rate, int seed, Action<string> log)
{
    /// <summary>The limit of each wait. It is reached only if something is wrong.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly SeatLedger _ledger = new();
    private readonly List<SeatFault> _survived = [];

    public async Task<SeatReport> RunAsync(CancellationToken stop)
    {
        var server = new PostgresServer();
        await server.InitializeAsync();
        try
        {
            var folder = Directory.CreateTempSubdirectory("gossip-seats-");
            Note($"the logs are in {folder.FullName} until the trial has passed");
            var report = await RunOnAsync(server, folder.FullName, stop);
            if (report.IsFaultless)
            {
                folder.Delete(recursive: true);
            }

            return report;
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    private async Task<SeatReport> RunOnAsync(
        PostgresServer server, string folder, CancellationToken stop)
    {
        await using var service = new SeatService(folder, server.DefaultDatabase, _ledger, Note);
        var audit = new SeatAudit(service, _ledger, server.DefaultDatabase, Note);
        string? failure = null;
        try
        {
            await PerformAsync(service, audit, server, stop);
        }
        catch (Exception e) when (e is SeatTrialException or TimeoutException)
        {
            failure = e.Message;
            Note($"FAILED: {failure}");
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // A long run takes hours, so its figures are worth reporting.
            failure = "the trial was interrupted";
        }

        var readyTimes = await Task.WhenAll(
            service.All.Select(instance => instance.Ready).Where(ready => ready.IsCompleted));
        return new()
        {
            Faults = _survived.CountBy(fault => $"{fault}").ToDictionary(),
            Failure = failure,
            Ledger = _ledger.Count(),
            Starts = service.All.Count,
            InstancesMax = service.InstancesMax,
            SeatsMax = audit.SeatsMax,
            TablesMax = audit.TablesMax,
            PeersMax = audit.PeersMax,
            SecondsToReady = ReplacementReport.Durations.Of(readyTimes),
            Warnings = service.Log.Counts
                .Where(kind => !kind.Key.StartsWith("Information", StringComparison.Ordinal))
                .ToDictionary(),
        };
    }

    private async Task PerformAsync(
        SeatService service, SeatAudit audit, PostgresServer server, CancellationToken stop)
    {
        var faults = new SeatFaults(service, audit, _ledger, server, new(seed));
        var load = new SeatLoad(service, _ledger, rate, seed);
        using var end = new CancellationTokenSource();
        var loading = load.RunAsync(end.Token);
        try
        {
            await service.StartAsync(SeatFaults.Instances, stop);
            foreach (var fault in plan)
            {
                Note($"fault {_survived.Count + 1} of {plan.Count}: {fault}");
                await faults.PerformAsync(fault, stop);
                await audit.CheckAsync(stop);
                _survived.Add(fault);
            }
        }
        finally
        {
            await end.CancelAsync();
        }

        await loading.WaitAsync(Deadline, TimeProvider.System, stop);
        await load.MarkEndAsync().WaitAsync(Deadline, TimeProvider.System, stop);
        await audit.CheckAtEndAsync(stop);
        await service.StopAsync(service.Running, stop);
    }

    /// <summary>The time is that of the instances' logs.</summary>
    private void Note(string text) => log($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {text}");
}
