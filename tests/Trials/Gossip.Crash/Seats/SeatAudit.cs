using System.Collections.Concurrent;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>Waits for what the running instances owe, and counts what could pile up.</summary>
internal sealed class SeatAudit(SeatRig rig, IReadOnlyList<SeatLoad> loads)
{
    /// <summary>A server frees no seat of a crashed instance in its first 30 seconds.</summary>
    private static readonly TimeSpan ServerGrace = TimeSpan.FromSeconds(35);

    /// <summary>It stays for a minute after a long partition, which is allowed to lose those.
    /// </summary>
    private static readonly string[] Lingering = ["signalr-messages-lost"];

    /// <summary>What an earlier audit has given up on, so that no later one waits again.</summary>
    private readonly ConcurrentDictionary<string, bool> _reported = [];

    /// <summary>
    /// Waits until the instances that run now have kept all promises so far. A check at the end
    /// alone would miss what only waits for a vacant seat to be taken again.
    /// </summary>
    public Task CheckAsync() => CheckAsync(SeatClock.Now);

    /// <summary>Also waits for the messages that are not due yet. The load must have ended.
    /// </summary>
    public async Task CheckAtEndAsync()
    {
        await CheckAsync(TimeSpan.MaxValue);
        foreach (var delivery in rig.Ledger.Owed)
        {
            rig.Checks.JudgeUnlessLost(
                SeatCheck.Delivery, rig.Ledger.FindFirst(delivery) is not null,
                rig.Ledger.MayBeLost(delivery), $"{delivery} was never handled");
        }
    }

    private async Task CheckAsync(TimeSpan dueBy)
    {
        var (began, calmSince) = (SeatClock.Now, SeatClock.Now);
        string[] unmet;
        while ((unmet = await FindUnmetAsync(dueBy)).Length > 0
            && SeatClock.Now - calmSince < rig.Settings.Patience)
        {
            await rig.PauseAsync(1);
            calmSince = rig.Timeline.IsCalm ? calmSince : SeatClock.Now;
        }

        Array.ForEach(unmet, promise => _reported[promise] = true);
        rig.Checks.Judge(
            SeatCheck.Progress, unmet.Length == 0,
            $"{unmet.Length} were unmet at {SeatClock.Format(SeatClock.Now)}, such as: "
            + string.Join("; ", unmet.Take(3)));
        await CountSeatsAsync();
        rig.Note($"the audit took {(SeatClock.Now - began).TotalSeconds:F1} s");
    }

    private async Task<string[]> FindUnmetAsync(TimeSpan dueBy)
    {
        List<string> unmet =
            [.. rig.Ledger.FindUnhandled(dueBy).Select(delivery => $"{delivery} is not handled")];
        foreach (var load in loads)
        {
            unmet.AddRange(await load.FindUnmetAsync(dueBy));
        }

        foreach (var instance in rig.Fleet.Serving.Where(instance => !instance.IsDoomed))
        {
            var problems = await instance.CallAsync("problems") ?? "no-answer";
            unmet.AddRange(problems.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Except(Lingering).Select(problem => $"{instance} has the problem {problem}"));
        }

        return [.. unmet.Where(promise => !_reported.ContainsKey(promise))];
    }

    private async Task CountSeatsAsync()
    {
        foreach (var instance in rig.Fleet.Serving)
        {
            if (await instance.CallAsync("peers") is { } peers)
            {
                rig.Ledger.RecordMax("peers_max", int.Parse(peers, CultureInfo.InvariantCulture));
            }
        }

        var seats = await CountAsync("gossip_seats.seats");
        var tables = await CountAsync("pg_tables WHERE schemaname = 'gossip_seats'");
        rig.Ledger.RecordMax("seats_max", seats);
        rig.Ledger.RecordMax("tables_max", tables);
        if (rig.Settings.Builds == SeatBuilds.Current)
        {
            var own = await CountAsync("pg_tables WHERE tablename ~ '^seat[0-9]+_'");
            rig.Checks.Judge(SeatCheck.OneCopy, own == 0, $"the seats have {own} tables");
        }

        var allowed = rig.Fleet.InstancesMax + rig.Fleet.All
            .Skip(SeatLayout.Services.Sum(SeatLayout.SizeOf)).Count(MayHaveFoundNoSeat);
        if (rig.Settings.Builds == SeatBuilds.Upgrade)
        {
            // A new instance never takes a seat of the release, which stays for a day.
            allowed += rig.Fleet.All.Count(instance => instance.IsOld);
        }

        rig.Checks.Judge(
            SeatCheck.Seats, seats <= allowed, $"{seats} seats exist, but {allowed} are enough");
    }

    /// <summary>Counts the rows in all databases.</summary>
    private async Task<long> CountAsync(string rows)
    {
        var services = rig.Separate is null ? [SeatLayout.Shop] : SeatLayout.Services;
        var counts = await Task.WhenAll(services.Select(
            service => rig.QueryAsync<long>($"SELECT count(*) FROM {rows}", service)));
        return counts.Sum();
    }

    private bool MayHaveFoundNoSeat(SeatInstance instance)
    {
        var start = rig.Timeline.Since(instance.StartedAt)
            .First(period => period.Instance == instance && period.Kind == Disturbance.Starting);
        return start.From - ServerGrace < rig.BeganAt
            || rig.Timeline.Between(start.From - ServerGrace, start.To)
                .Any(period => period.Kind == Disturbance.ServerDown);
    }
}
