namespace Gossip.Crash;

/// <summary>The faults that end instances and start others.</summary>
internal static class DeploymentFaults
{
    public static async Task KillAsync(SeatStage stage)
    {
        var instance = await stage.Fleet.ClaimOneAsync(stage.Random);
        stage.Rig.Note($"{instance} is killed");
        await instance.KillAsync();
        await stage.PauseAsync(0, 3);
        await stage.Fleet.StartAsync(instance.Service);
    }

    /// <summary>One new instance has to keep the promises of all the killed ones.</summary>
    public static async Task KillAllAsync(SeatStage stage)
    {
        var service = stage.ChooseService();
        var old = await stage.Fleet.ClaimAllAsync(service);
        stage.Rig.Note($"all instances of {service} are killed");
        await Task.WhenAll(old.Select(instance => instance.KillAsync()));
        await stage.Fleet.StartAsync(service);
        await stage.Audit.CheckAsync();
        await stage.Fleet.StartAsync(service, old.Length - 1);
    }

    /// <summary>Replaces the instances of the shop, and sometimes of another service, one by one.
    /// </summary>
    public static Task RollAsync(SeatStage stage)
    {
        var (last, other) = (stage.Fleet.All.Count, stage.ChooseService());
        return ReplaceEachAsync(stage, instance => instance.Number <= last
            && (instance.Service == SeatLayout.Shop || instance.Service == other));
    }

    public static Task UpgradeAsync(SeatStage stage)
    {
        stage.Fleet.StartsOld = false;
        return ReplaceEachAsync(stage, instance => instance.IsOld);
    }

    public static async Task ReplaceAllAsync(SeatStage stage) =>
        await ReplaceAsync(stage, await stage.Fleet.ClaimAllAsync(SeatLayout.Shop));

    /// <summary>The service scales to one instance, to none, and back.</summary>
    public static async Task ScaleToZeroAsync(SeatStage stage)
    {
        var service = stage.ChooseService();
        var old = await stage.Fleet.ClaimAllAsync(service);
        stage.Random.Shuffle(old);
        if (old.Length > 1)
        {
            await stage.Fleet.StopAsync(old[1..]);
            await stage.Audit.CheckAsync();
            await stage.PauseAsync(0, 3);
        }

        await stage.Fleet.StopAsync(old[0]);
        await stage.PauseAsync(0, 8);
        await stage.Fleet.StartAsync(service, old.Length);
    }

    private static async Task ReplaceEachAsync(SeatStage stage, Func<SeatInstance, bool> isOutdated)
    {
        while (await stage.Fleet.TryClaimAsync(stage.Random, isOutdated) is { } old)
        {
            await ReplaceAsync(stage, old);
        }
    }

    private static async Task ReplaceAsync(SeatStage stage, params SeatInstance[] old)
    {
        var early = stage.Toss() ? old.Length : 0;
        await stage.Fleet.StartAsync(old[0].Service, early);
        await stage.Fleet.StopAsync(old);
        await stage.Fleet.StartAsync(old[0].Service, old.Length - early);
    }
}
