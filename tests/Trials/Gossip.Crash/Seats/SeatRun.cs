using System.Collections.Concurrent;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.Crash;

/// <summary>
/// Runs three services without disks on one PostgreSQL server, under load and through rounds of
/// overlapping faults. It keeps their logs if a check fails. README.md describes the parts.
/// </summary>
internal sealed class SeatRun(SeatSettings settings, Action<string> log)
{
    private readonly ConcurrentQueue<string> _performed = [];

    public async Task<SeatReport> RunAsync(CancellationToken stop)
    {
        await using var servers = new SeatServers(settings);
        await servers.StartAsync();
        var folder = Directory.CreateTempSubdirectory("gossip-seats-");
        var rig = new SeatRig(settings, servers, folder.FullName, Note);
        rig.Note($"the logs of seed {settings.Seed} are in {folder} until it has passed");
        using var separate = settings.Databases == SeatDatabases.Separate
            ? await SeparateDatabases.CreateAsync(rig)
            : null;
        rig.Separate = separate;
        var seeds = new Random(settings.Seed);
        var loads = SeatLoad.CreateAll(rig, seeds);
        await using (stop.Register(() => rig.Abort("the trial was interrupted")))
        await using (rig.Fleet)
        {
            await rig.GuardAsync(() => PerformAsync(rig, loads, seeds));
            rig.End();
        }

        Array.ForEach(loads, load => load.JudgeHistory());
        var report = CreateReport(rig);
        if (report.IsFaultless)
        {
            folder.Delete(recursive: true);
        }

        return report;
    }

    private static async Task CreateTablesAsync(SeatRig rig)
    {
        await using var db =
            new SeatContext(new DbContextOptionsBuilder<SeatContext>().UseNpgsql().Options);
        var script = db.Database.GenerateCreateScript();
        foreach (var service in SeatLayout.WithTables)
        {
            await PostgresServer.QueryAsync(
                rig.AccessOf(service).Tables,
                $"CREATE SCHEMA {service}; SET search_path = {service}; {script}");
        }
    }

    private void Note(string text) => log($"{SeatClock.Format(SeatClock.Now)} {text}");

    private async Task PerformAsync(SeatRig rig, SeatLoad[] loads, Random seeds)
    {
        await CreateTablesAsync(rig);
        await Task.WhenAll(SeatLayout.Services.Select(service =>
            rig.GuardAsync(() => rig.Fleet.StartAsync(service, SeatLayout.SizeOf(service)))));
        rig.Stop.ThrowIfCancellationRequested();

        var audit = new SeatAudit(rig, loads);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(rig.Stop);
        var loading = Task.WhenAll(
            loads.Select(load => rig.GuardAsync(() => load.RunAsync(end.Token))));
        await rig.UntilAsync(() => loads.All(load => load.IsWarm), "the load does not begin");

        // The first calls of each kind are slow.
        await rig.PauseAsync(5);
        var probing = settings.UsesProbes
            ? rig.GuardAsync(() => new SeatProbes(rig).RunAsync(end.Token))
            : Task.CompletedTask;
        await PerformFaultsAsync(rig, audit, seeds);
        rig.Note("the load ends");
        await end.CancelAsync();
        await Task.WhenAll(loading, probing).WaitAsync(rig.Stop);
        await audit.CheckAtEndAsync();
        foreach (var load in loads)
        {
            await load.JudgeAsync();
        }

        await rig.Fleet.StopAsync(rig.Fleet.Running);
    }

    private async Task PerformFaultsAsync(SeatRig rig, SeatAudit audit, Random seeds)
    {
        var until = SeatClock.Now + settings.Duration;
        if (settings.Builds == SeatBuilds.Upgrade)
        {
            await PerformRoundAsync([SeatFault.Upgrade]);
        }

        var faults = settings.Faults.Where(fault => fault.Applies(settings));
        using var rounds = SeatFault.Plan(faults, new(seeds.Next())).GetEnumerator();
        while (!IsOver() && rounds.MoveNext())
        {
            await PerformRoundAsync(rounds.Current);
        }

        // Without any kinds of faults, the load runs alone.
        await rig.PauseAsync(Math.Max(0, (until - SeatClock.Now).TotalSeconds));

        bool IsOver() => SeatClock.Now >= until && _performed.Count >= settings.FaultsMin;

        async Task PerformRoundAsync(SeatFault[] round)
        {
            await Task.WhenAll(round.Select(fault => rig.GuardAsync(
                () => PerformFaultAsync(fault, new(rig, audit, fault.Name, new(seeds.Next()))))));
            rig.Stop.ThrowIfCancellationRequested();

            // The load goes on for a moment, because some violations follow the end of a fault.
            await (IsOver() ? rig.PauseAsync(5) : audit.CheckAsync());
        }
    }

    private async Task PerformFaultAsync(SeatFault fault, SeatStage stage)
    {
        await stage.PauseAsync(0, 6);
        stage.Rig.Note($"{fault.Name} begins");
        await fault.PerformAsync(stage);
        stage.Rig.Note($"{fault.Name} is over");
        _performed.Enqueue(fault.Name);
    }

    private SeatReport CreateReport(SeatRig rig) => new()
    {
        Seed = settings.Seed,
        Builds = $"{settings.Builds}".ToLowerInvariant(),
        Server = rig.Servers.Version,
        Failure = rig.Failure,
        Faults = _performed.CountBy(name => name).ToDictionary(),
        Checks = rig.Checks.Copy(),
        Figures = rig.Ledger.CopyFigures(),
        FailedCalls = new(rig.Ledger.FailedCalls, StringComparer.Ordinal),
        Warnings = rig.Log.Counts
            .Where(kind => !kind.Key.StartsWith("Information", StringComparison.Ordinal))
            .ToDictionary(),
    };
}
