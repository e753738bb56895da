namespace Gossip.Crash;

/// <summary>Judges the seats that one instance reports as unreachable, about once a second.
/// </summary>
internal sealed class SeatReachability(SeatRig rig, SeatInstance instance)
{
    /// <summary>The problem means 30 seconds without a connection, so it can follow a block.
    /// </summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(35);

    private string[] _reported = [];

    public void Hear(TimeSpan time, string seats)
    {
        var reported = seats.Split(',', StringSplitOptions.RemoveEmptyEntries);
        var added = reported.Except(_reported).ToArray();
        _reported = reported;
        rig.Ledger.Count("seat_unreachable_reports", added.Length);
        if (rig.Settings.Routes == SeatRoutes.NoLink
            && rig.Timeline.Had(Disturbance.BlockedLinks, time - Aftermath))
        {
            rig.Checks.Excuse(SeatCheck.Reachability);
            return;
        }

        rig.Checks.Judge(
            SeatCheck.Reachability, added.Length == 0,
            $"{instance} reported {seats} as unreachable at {rig.Timeline.Describe(time)}");
    }
}
