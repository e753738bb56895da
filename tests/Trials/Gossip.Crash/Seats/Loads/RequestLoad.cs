namespace Gossip.Crash;

/// <summary>Sends requests from the shop to billing.</summary>
internal sealed class RequestLoad(SeatRig rig, Random seeds) : VolatileLoad(rig, seeds)
{
    public override Task RunAsync(CancellationToken end) => RepeatAsync(1.5, AskAsync, end);

    public override void JudgeHistory()
    {
        foreach (var (number, starts) in Ledger.Requests.Where(request => request.Value > 1))
        {
            Checks.Fail(SeatCheck.Request, $"request {number} was started {starts} times");
        }
    }

    private async Task AskAsync(Random random)
    {
        if (Rig.Fleet.Pick(SeatLayout.Shop, random) is not { } caller)
        {
            return;
        }

        var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
        var reply = await caller.CallAsync($"request {number}");
        if (reply is not null && reply != $"{-number}")
        {
            Checks.Fail(SeatCheck.Request, $"request {number} got the reply {reply}");
            return;
        }

        Judge(
            SeatCheck.Request, reply is not null, began,
            instance => instance == caller || instance.Service == SeatLayout.Billing,
            $"{caller} got no reply to request {number}");
    }
}
