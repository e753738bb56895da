namespace Gossip.Crash;

/// <summary>The faults of the links between instances. The database stays reachable.</summary>
internal static class LinkFaults
{
    public static Task SlowDownAsync(SeatStage stage) => DisturbAsync(
        stage, new() { Delay = TimeSpan.FromMilliseconds(stage.Random.Next(100, 700)) },
        () => stage.PauseAsync(15, 30));

    public static Task BlockAsync(SeatStage stage) => DisturbAsync(
        stage,
        new()
        {
            IsBlocked = true,
            Resets = stage.Toss(),
            Service = stage.Toss() ? SeatLayout.Shop : null,
        },
        () => stage.PauseAsync(15, 45));

    /// <summary>
    /// A new instance takes a seat whose schedules have since been canceled, and reaches nobody.
    /// </summary>
    public static async Task IsolateStaleSeatAsync(SeatStage stage)
    {
        var old = await stage.Fleet.ClaimOneAsync(stage.Random, SeatLayout.Shop);
        await stage.Fleet.StopAsync(old);
        await stage.PauseAsync(4, 6);
        var starting = stage.Rig.GuardAsync(() => stage.Fleet.StartAsync(old.Service));
        await DisturbAsync(stage, new() { IsBlocked = true, Resets = true }, async () =>
        {
            // The block ends even if the instance does not become ready without its peers.
            await Task.WhenAny(starting, stage.Rig.PauseAsync(60));
            await stage.PauseAsync(25, 35);
        });
        await starting;
    }

    private static Task DisturbAsync(
        SeatStage stage, SeatLinks.Condition condition, Func<Task> meanwhile)
    {
        var state = !condition.IsBlocked ? $"slow by {condition.Delay.TotalSeconds} s"
            : condition.Resets ? "reset"
            : "silent";
        stage.Rig.Note($"the links to {condition.Service ?? "all services"} are {state}");
        return stage.Rig.Links.DisturbAsync(condition, meanwhile);
    }
}
