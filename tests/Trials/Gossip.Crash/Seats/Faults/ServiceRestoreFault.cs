using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Restores the database of mail while billing runs, which has the newer progress of mail's group.
/// </summary>
internal static class ServiceRestoreFault
{
    public static async Task PerformAsync(SeatStage stage)
    {
        var (rig, ledger) = (stage.Rig, stage.Rig.Ledger);
        var database = rig.AccessOf(Mail).Database;
        var old = await stage.Fleet.ClaimAllAsync(Mail);
        var dump = new SchemaDump(rig.Servers.Primary, Path.Combine(rig.Folder, "mail.dump"));
        await dump.CreateWholeAsync(database);
        var dumpedAt = SeatClock.Now;
        await rig.UntilAsync(() => ListUndone().Length >= 3, "mail handles no invoices");
        await stage.Fleet.StopAsync(old);

        rig.Note("the database of mail is restored");
        await rig.QueryAsync<object?>($"DROP SCHEMA {SchemaDump.Schema} CASCADE", Mail);
        await dump.RestoreWholeAsync(database);
        var (undone, restoredAt) = (ListUndone(), SeatClock.Now);
        await stage.Fleet.StartAsync(Mail);
        while (!undone.All(IsRepeated) && SeatClock.Now - restoredAt < rig.Settings.Patience)
        {
            await rig.PauseAsync(1);
        }

        foreach (var delivery in undone)
        {
            rig.Checks.Judge(SeatCheck.Rewind, IsRepeated(delivery), $"{delivery} is not repeated");
        }

        bool IsRepeated(SeatLedger.Delivery each) => ledger.WasHandledAfter(each, restoredAt);

        SeatLedger.Delivery[] ListUndone() =>
        [
            .. ledger.Handled.Where(each => each is { Service: Mail, Topic: Invoices }
                && ledger.FindFirst(each)!.Time > dumpedAt),
        ];
    }
}
