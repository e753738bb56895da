using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Publishes to the topic actor of the shop. All instances must see the same positions, and a new
/// one must not handle old messages again.
/// </summary>
internal sealed class JournalLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    /// <summary>An actor stores its progress every second. The rest is for a busy machine.
    /// </summary>
    private static readonly TimeSpan StoreTime = TimeSpan.FromSeconds(10);

    public override Task RunAsync(CancellationToken end) => RepeatAsync(
        0.5, random => TryAsync(Shop, $"publish {Journal} {Ledger.NextNumber()}", random), end);

    public override void JudgeHistory()
    {
        foreach (var sightings in Ledger.Journaled.GroupBy(sighting => sighting.Number))
        {
            var positions = sightings.Select(sighting => sighting.Position).Distinct().ToList();
            Checks.Judge(
                SeatCheck.OneOrder, positions.Count == 1,
                $"message {sightings.Key} has the positions {string.Join(" and ", positions)}");
            if (sightings.Where(IsStored).MinBy(sighting => sighting.Time) is { } first)
            {
                JudgeLaterInstances(first, sightings);
            }
        }
    }

    private void JudgeLaterInstances(
        SeatLedger.Sighting first, IEnumerable<SeatLedger.Sighting> sightings)
    {
        var repeat = sightings.FirstOrDefault(later =>
            !later.IsReplay && later.Instance.StartedAt > first.Time + StoreTime);
        var mayBeLost = Rig.Timeline.MayBeLost(new(first.Time, first.Time + StoreTime));
        Checks.JudgeUnlessLost(
            SeatCheck.OldMessage, repeat is null, mayBeLost,
            $"{repeat?.Instance} has handled message {first.Number} as a new one, which "
            + $"{first.Instance} had handled at {Rig.Timeline.Describe(first.Time)}");
    }

    /// <summary>Whether the instance had the time and the server to store its progress.</summary>
    private bool IsStored(SeatLedger.Sighting sighting) => !sighting.IsReplay
        && !Rig.Timeline.Between(sighting.Time, sighting.Time + StoreTime).Any(period =>
            period.Instance == sighting.Instance || period.Kind == Disturbance.ServerDown);
}
