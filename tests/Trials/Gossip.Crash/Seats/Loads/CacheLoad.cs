namespace Gossip.Crash;

/// <summary>Caches an entry on one instance, and removes it through another.</summary>
internal sealed class CacheLoad(SeatRig rig, Random seeds) : VolatileLoad(rig, seeds)
{
    public override Task RunAsync(CancellationToken end) => RepeatAsync(2, EvictAsync, end);

    private async Task EvictAsync(Random random)
    {
        var (key, began) = (Ledger.NextNumber(), SeatClock.Now);
        if (PickPair(random) is not var (sender, receiver)
            || await receiver.CallAsync($"cache {key}") is null
            || await receiver.CallAsync($"cached {key}") is not "yes"
            || await sender.CallAsync($"evict {key}") is null)
        {
            return;
        }

        var isEvicted = await AppearsAsync(
            receiver, async () => await receiver.CallAsync($"cached {key}") is "no");
        Judge(
            SeatCheck.Cache, isEvicted, began,
            instance => instance == sender || instance == receiver,
            $"{receiver} kept the entry {key}, which {sender} removed");
    }
}
