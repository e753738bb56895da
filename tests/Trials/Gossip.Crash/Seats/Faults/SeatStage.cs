namespace Gossip.Crash;

/// <summary>What one fault works with. Its random numbers are its own, because faults overlap.
/// </summary>
internal sealed record SeatStage(SeatRig Rig, SeatAudit Audit, string Fault, Random Random)
{
    public SeatFleet Fleet => Rig.Fleet;

    public bool Toss() => Random.Next(2) == 0;

    public Task PauseAsync(double secondsMin, double secondsMax) =>
        Rig.PauseAsync(Random, secondsMin, secondsMax);

    /// <summary>Makes a <see cref="SeatOrchestrator"/> start an instance, unless it already does.
    /// </summary>
    public async Task KillOneShopAsync()
    {
        if (Fleet.Pick(SeatLayout.Shop, new(Random.Next())) is { IsDoomed: false } instance)
        {
            Rig.Note($"{instance} is killed");
            await instance.KillAsync();
        }
    }

    /// <summary>Prefers the shop, because it has the most features and several instances.</summary>
    public string ChooseService() => Toss()
        ? SeatLayout.Shop
        : SeatLayout.Services[Random.Next(SeatLayout.Services.Length)];
}
