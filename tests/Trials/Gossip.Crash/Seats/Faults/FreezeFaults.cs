namespace Gossip.Crash;

/// <summary>The faults that use SIGSTOP. A seat's lease is 30 seconds.</summary>
internal static class FreezeFaults
{
    public static Task FreezeBrieflyAsync(SeatStage stage) => FreezeAsync(stage, 2, 14);

    /// <summary>Waits until earlier faults no longer count, so that lateness can be measured.
    /// </summary>
    public static async Task FreezeAloneAsync(SeatStage stage)
    {
        await stage.Rig.UntilAsync(
            () => !stage.Rig.Timeline.Since(SeatClock.Now - JobLoad.Aftermath).Any(),
            "something is still disturbed");
        await FreezeAsync(stage, 20, 22);
    }

    /// <summary>The instance keeps its seat, although a new one starts.</summary>
    public static async Task FreezeBeyondLeaseAsync(SeatStage stage)
    {
        var (rig, fleet) = (stage.Rig, stage.Fleet);
        if (rig.Settings.Builds != SeatBuilds.Current)
        {
            // The last release takes the seat of a frozen instance.
            await LoseSeatAsync(stage);
            return;
        }

        var frozen = await fleet.ClaimOneAsync(stage.Random);
        var taking = await rig.QueryAsync<long>(AskForTaking(frozen), frozen.Service);
        rig.Note($"{frozen} is frozen");
        await frozen.FreezeAsync();
        await Task.WhenAll(stage.PauseAsync(45, 50), StartAnotherAsync(stage.Toss() ? 10 : 35));
        var isKept = await rig.QueryAsync<long>(AskForTaking(frozen), frozen.Service) == taking;
        rig.Checks.Judge(SeatCheck.FrozenSeat, isKept, $"the frozen {frozen} has lost its seat");
        await frozen.ResumeAsync();

        // The first call can fail, because the server ends a session that idles in a transaction.
        await rig.UntilAsync(
            async () => frozen.Exit.IsCompleted || await PublishAsync(rig, frozen) is not null,
            $"{frozen} publishes nothing after its freeze");
        rig.Checks.Judge(
            SeatCheck.FrozenSeat, !frozen.Exit.IsCompleted, $"{frozen} has ended after its freeze");
        await fleet.StopAsync(frozen);

        async Task StartAnotherAsync(double seconds)
        {
            await rig.PauseAsync(seconds);
            await fleet.StartAsync(frozen.Service);
        }
    }

    /// <summary>
    /// The server ends the sessions of a frozen instance. Its seat is then taken by the new
    /// instance.
    /// </summary>
    public static async Task LoseSeatAsync(SeatStage stage)
    {
        var (rig, fleet) = (stage.Rig, stage.Fleet);
        var frozen = await fleet.ClaimOneAsync(stage.Random);
        var query = AskForTaking(frozen);
        var taking = await rig.QueryAsync<long>(query, frozen.Service);
        rig.Note($"{frozen} is frozen, and loses its sessions");
        await frozen.FreezeAsync();
        await stage.PauseAsync(10, 20);
        var extra = 0;
        await rig.QueryAsync<long>(
            $"""
            SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity, gossip_seats.seats
            WHERE did = '{frozen.Did}'
                AND application_name = 'gossip-' || lpad(to_hex(occupant), 16, '0')
            """,
            frozen.Service);

        // A new instance can prefer a seat that was used later, and is then one too many.
        for (var started = 0; started == 0 || await IsKeptAsync(); started++)
        {
            if (started > SeatLayout.SizeOf(frozen.Service) * 3)
            {
                throw new SeatTrialException($"the frozen {frozen} still has its seat");
            }

            await fleet.StartAsync(frozen.Service);
            extra = started;
        }

        // The call waits in the pipe, and so races with the instance's discovery of its loss.
        var publish = PublishAsync(rig, frozen);
        frozen.Doom();
        await frozen.ResumeAsync();
        await fleet.ExpectExitAsync(frozen, code: 1);
        rig.Checks.Judge(
            SeatCheck.Fencing, await publish is null,
            $"{frozen} has acknowledged a message without a seat");
        for (; extra > 0; extra--)
        {
            await fleet.StopAsync(await fleet.ClaimOneAsync(stage.Random, frozen.Service));
        }

        async Task<bool> IsKeptAsync() =>
            await rig.QueryAsync<long>(query, frozen.Service) == taking;
    }

    /// <summary>The MQTT sessions must resume at the one instance that has missed their changes.
    /// </summary>
    public static async Task LeaveStaleSessionsAsync(SeatStage stage)
    {
        var shops = await stage.Fleet.ClaimAllAsync(SeatLayout.Shop);
        stage.Random.Shuffle(shops);
        stage.Rig.Note($"{shops[0]} is frozen, and the other shops are then killed");
        await shops[0].FreezeAsync();
        await stage.Rig.PauseAsync(14);
        await Task.WhenAll(shops[1..].Select(instance => instance.KillAsync()));
        await stage.Rig.PauseAsync(1);
        await shops[0].ResumeAsync();
        await stage.PauseAsync(3, 6);
        stage.Fleet.Release(shops[0]);
        await stage.Fleet.StartAsync(SeatLayout.Shop, shops.Length - 1);
    }

    /// <summary>A new instance gets very little CPU time from the moment it has a seat.</summary>
    public static async Task StartSlowlyAsync(SeatStage stage)
    {
        var rig = stage.Rig;
        var old = await stage.Fleet.ClaimOneAsync(stage.Random, SeatLayout.Shop);
        await stage.Fleet.StopAsync(old);

        // With the last release, the others read the vacant seat meanwhile, which is a taking too.
        await rig.PauseAsync(5);
        const string Takings = "SELECT sum(number + 1)::bigint FROM gossip_seats.seats";
        var takings = await rig.QueryAsync<long>(Takings);
        await stage.Fleet.StartOneAsync(old.Service, ThrottleAsync);

        async Task ThrottleAsync(SeatInstance instance)
        {
            await rig.UntilAsync(
                async () =>
                {
                    await rig.PauseAsync(0.3);
                    return IsOver() || await rig.QueryAsync<long>(Takings) != takings;
                },
                $"{instance} takes no seat");
            rig.Note($"{instance} is throttled");
            var until = SeatClock.Now + TimeSpan.FromSeconds(40);
            while (SeatClock.Now < until && !IsOver())
            {
                await instance.FreezeAsync();
                await rig.PauseAsync(2);
                await instance.ResumeAsync();
                await rig.PauseAsync(0.1);
            }

            bool IsOver() => instance.IsReady || instance.Exit.IsCompleted;
        }
    }

    private static string AskForTaking(SeatInstance instance) =>
        $"SELECT number FROM gossip_seats.seats WHERE did = '{instance.Did}'";

    private static Task<string?> PublishAsync(SeatRig rig, SeatInstance instance) =>
        instance.CallAsync(
            $"publish {SeatLayout.FirstTopicOf(instance.Service)} {rig.Ledger.NextNumber()}");

    private static async Task FreezeAsync(SeatStage stage, double secondsMin, double secondsMax)
    {
        var instance = await stage.Fleet.ClaimOneAsync(stage.Random);
        stage.Rig.Note($"{instance} is frozen");
        await instance.FreezeAsync();
        await stage.PauseAsync(secondsMin, secondsMax);
        await instance.ResumeAsync();

        // It must renew its seat before another freeze, or the two would add up.
        await stage.Rig.PauseAsync(3);
        stage.Fleet.Release(instance);
    }
}
