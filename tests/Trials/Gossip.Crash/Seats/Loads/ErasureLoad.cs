using static Gossip.Crash.SeatLayout;

namespace Gossip.Crash;

/// <summary>
/// Looks into the tables: a message must be there once, and not at all after any instance has
/// erased it.
/// </summary>
internal sealed class ErasureLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    public override Task RunAsync(CancellationToken end) => RepeatAsync(4, EraseOneAsync, end);

    private async Task EraseOneAsync(Random random)
    {
        var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
        if (Rig.Fleet.Pick(Shop, random) is not { } author
            || await author.CallAsync($"publish {Notes} {number}") is not { } id)
        {
            return;
        }

        await ExpectCopiesAsync(SeatCheck.OneCopy, 1);
        await PaceAsync(random, 0, 1);
        if (await TryAsync(Shop, $"erase {id}", random))
        {
            await ExpectCopiesAsync(SeatCheck.Erasure, 0);
        }

        async Task ExpectCopiesAsync(SeatCheck check, long expected)
        {
            var copies = await Rig.QueryAsync<long>($$"""
                SELECT count(*) FROM gossip_seats.entries
                WHERE topic IN (SELECT number FROM gossip_seats.topics WHERE name = '{{Notes}}')
                    AND position(':{{number}}}'::bytea IN payloads) > 0
                """);
            Checks.JudgeUnlessLost(
                check, copies == expected, Rig.Timeline.MayBeLost(SeatCall.Since(began)),
                $"the database has note {number} {copies} times");
        }
    }
}
