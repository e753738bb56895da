namespace Gossip.Crash;

/// <summary>What one fault works with. Its random numbers are its own, because faults overlap.
/// </summary>
internal sealed record SeatStage(SeatRig Rig, SeatAudit Audit, Random Random)
{
    public SeatFleet Fleet => Rig.Fleet;

    public bool Toss() => Random.Next(2) == 0;

    public Task PauseAsync(double secondsMin, double secondsMax) =>
        Rig.PauseAsync(Random, secondsMin, secondsMax);

    /// <summary>Prefers the shop, because it has the most features and several instances.</summary>
    public string ChooseService() => Toss()
        ? SeatLayout.Shop
        : SeatLayout.Services[Random.Next(SeatLayout.Services.Length)];
}
