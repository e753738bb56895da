using Npgsql;
using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Freezes an instance inside each kind of commit. The trial holds the lock that the commit needs,
/// freezes the instance that waits for it, and then lets that instance's session have it.
/// </summary>
internal sealed class CommitFreezeFault(SeatStage stage, SeatInstance[] shops)
{
    /// <summary>The first halves of the advisory locks for joins and for appends.</summary>
    private const int MembersLock = 1198486389, AppendLock = 1198486391;

    private SeatRig Rig => stage.Rig;

    public static async Task PerformAsync(SeatStage stage)
    {
        var shops = await stage.Fleet.ClaimAllAsync(Shop);
        stage.Random.Shuffle(shops);
        await new CommitFreezeFault(stage, shops).FreezeInEachAsync();
        Array.ForEach(shops, stage.Fleet.Release);
    }

    private async Task FreezeInEachAsync()
    {
        var id = await PublishSurelyAsync();
        var topic = await Rig.QueryAsync<long>(
            $"SELECT number FROM gossip_seats.topics WHERE name = '{Scratch}'");
        await FreezeAsync("revision", AppendLock, topic, Scratch, $"erase {id}");
        await FreezeAsync("append", AppendLock, topic, Scratch, Publish(Scratch));

        // Any instance deletes this message when it has expired.
        await PublishSurelyAsync();
        await FreezeAsync("trim", AppendLock, topic, Scratch, call: null);

        var added = $"{Scratch}-{Rig.Ledger.NextNumber()}";
        await FreezeAsync("join", MembersLock, 0, added, Publish(added));
    }

    private string Publish(string topic) => $"publish {topic} {Rig.Ledger.NextNumber()}";

    private async Task<string> PublishSurelyAsync()
    {
        string? id = null;
        await Rig.UntilAsync(
            async () => (id = await shops[0].CallAsync(Publish(Scratch))) is not null,
            $"{shops[0]} publishes nothing");
        return id!;
    }

    private async Task FreezeAsync(string kind, int lockKind, long key, string topic, string? call)
    {
        await using var holder = new NpgsqlConnection(Rig.AdministratorOf(Shop));
        await holder.OpenAsync(Rig.Stop);
        await RunAsync($"SELECT pg_advisory_lock({lockKind}, {key})");
        var blocked = call is null ? Task.CompletedTask : shops[0].CallAsync(call);
        SeatInstance? frozen = null;
        await Rig.UntilAsync(
            async () => (frozen = await FindWaitingAsync(lockKind, key)) is not null,
            $"no instance waits in its {kind}");
        Rig.Note($"{frozen} is frozen in its {kind}");
        await frozen!.FreezeAsync();
        await RunAsync($"SELECT pg_advisory_unlock({lockKind}, {key})");

        var (other, began) = (shops.First(shop => shop != frozen), SeatClock.Now);
        var answer = await other.CallAsync(Publish(topic));
        Rig.Ledger.RecordMax(
            $"publish_seconds_max_frozen_{kind}", (SeatClock.Now - began).TotalSeconds);
        Rig.Checks.Judge(
            SeatCheck.FrozenCommit, answer is not null,
            $"{other} cannot publish while {frozen} is frozen in its {kind}");
        await stage.PauseAsync(2, 4);
        await frozen.ResumeAsync();
        await blocked;
        await Rig.UntilAsync(
            async () => await frozen.CallAsync(Publish(topic)) is not null,
            $"{frozen} publishes nothing after the freeze in its {kind}");

        async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, holder);
            await command.ExecuteNonQueryAsync(Rig.Stop);
        }
    }

    private async Task<SeatInstance?> FindWaitingAsync(int lockKind, long key)
    {
        var keys = await Rig.QueryAsync<string[]>($"""
            SELECT ARRAY(SELECT did FROM pg_locks JOIN pg_stat_activity USING (pid)
                JOIN gossip_seats.seats
                    ON application_name = 'gossip-' || lpad(to_hex(occupant), 16, '0')
                WHERE NOT granted AND classid = {lockKind} AND objid = {key})
            """);
        return Array.Find(shops, shop => keys.Contains(shop.Did));
    }
}
