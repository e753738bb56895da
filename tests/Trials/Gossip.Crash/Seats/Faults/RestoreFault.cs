using Npgsql;
using static Gossip.Crash.SchemaDump;

namespace Gossip.Crash;

/// <summary>
/// Dumps Gossip's schema, and restores it some seconds later while instances run and start. The
/// services' own tables are left out, because Gossip cannot keep an application from writing there.
/// </summary>
internal sealed class RestoreFault(SeatStage stage)
{
    private readonly SchemaDump _dump = NewDump(stage.Rig, "restored");

    private SeatRig Rig => stage.Rig;

    /// <summary>pg_restore drops the objects one by one, and creates them again.</summary>
    public static Task CleanAsync(SeatStage stage) =>
        SeatRecovery.FollowAsync(stage, () => new RestoreFault(stage).PerformAsync(isClean: true));

    /// <summary>An administrator drops the schema just before pg_restore creates it.</summary>
    public static Task DropAsync(SeatStage stage) =>
        SeatRecovery.FollowAsync(stage, () => new RestoreFault(stage).PerformAsync(isClean: false));

    private static SchemaDump NewDump(SeatRig rig, string name) =>
        new(rig.Servers.Primary, Path.Combine(rig.Folder, $"{name}.dump"));

    private async Task PerformAsync(bool isClean)
    {
        using var loss = Rig.Timeline.Begin(Disturbance.LostInRestore);

        // An earlier row of an outbox could otherwise be published after the dump, and be lost.
        await Rig.UntilAsync(
            () => !Rig.Ledger.FindUnhandled(loss.From).Any(), "messages are still unhandled");
        await _dump.CreateAsync();
        await stage.PauseAsync(1, 4);
        Rig.Note("pg_restore begins");
        var errors = await _dump.RestoreAsync(
            isClean ? ["--clean", "--exit-on-error"] : ["--exit-on-error"],
            [
                ($"CREATE SCHEMA {Schema}", () => Rig.GuardAsync(() => EndOldAsync(loss, isClean))),
                ($"CREATE TABLE {Schema}.networks", () => Rig.GuardAsync(StartInstanceAsync)),
                ($"COPY {Schema}.networks", () => Rig.GuardAsync(LingerAsync)),
                ("FOREIGN KEY", () => Rig.GuardAsync(JudgeRowsAsync)),
            ]);
        Rig.Checks.Judge(SeatCheck.Restore, errors is null, $"{errors}");
        if (errors is not null)
        {
            throw new SeatTrialException("the restore has failed, and left a partial schema");
        }
    }

    /// <summary>No call that begins afterwards can reach the tables that are lost.</summary>
    private async Task EndOldAsync(SeatTimeline.Period loss, bool isDropped)
    {
        if (!isDropped)
        {
            await Rig.UntilAsync(TryDropAsync, "the schema cannot be dropped");
        }

        loss.Dispose();
    }

    /// <summary>It locks all tables, so it can deadlock with any transaction that uses two.
    /// </summary>
    private async Task<bool> TryDropAsync()
    {
        try
        {
            await Rig.Servers.Primary.QueryAsync($"DROP SCHEMA {Schema} CASCADE");
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DeadlockDetected)
        {
            return false;
        }
    }

    private async Task StartInstanceAsync()
    {
        Rig.Note("the restore pauses with some of the tables");
        await stage.KillOneShopAsync();
        await Rig.PauseAsync(10);
    }

    /// <summary>The longer pause outlasts the time for which a starting instance waits.</summary>
    private Task LingerAsync()
    {
        Rig.Note("the restore pauses with some of the rows");
        return Rig.PauseAsync(stage.Toss() ? 10 : 35);
    }

    private async Task JudgeRowsAsync()
    {
        Rig.Note("the restore pauses before its last statements");
        await Rig.PauseAsync(4);
        var present = NewDump(Rig, "partial");
        await present.CreateAsync();
        var changed = await present.FindDifferencesAsync(_dump);
        Rig.Checks.Judge(
            SeatCheck.Restore, changed.Length == 0,
            $"instances have written to the partial schema: {string.Join(", ", changed)}");
    }
}
