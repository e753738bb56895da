namespace Gossip.NodeSimulation;

/// <summary>Checks the disks at the moment at which a caller is told that a write is stored.
/// </summary>
internal static class ReceiptCheck
{
    private static readonly Situation Checked = new("disks: a receipt promised a copy on a peer");

    /// <param name="feature">The feature whose check fails.</param>
    /// <param name="instance">The instance that has given the receipt.</param>
    /// <param name="marker">The marker in the write.</param>
    /// <param name="peers">The number of further copies that the caller has asked for.</param>
    public static void CheckReceipt(
        this Feature feature, Instance instance, string marker, int peers = 0)
    {
        var world = feature.World;
        world.Ledger.Count(Checked, peers > 0);
        if (!world.Copies.HasHeld(instance.Store.Disk, marker))
        {
            feature.Fail("receipt-before-flush", $"{instance} has not flushed {marker}.");
        }
        else if (!world.Copies.HavePeersHeld(instance, marker, peers) && !WasJustRestored(world))
        {
            feature.Fail("receipt-before-copy", $"{peers} peers of {instance} must have {marker}.");
        }

        world.Triggers.Fire(Moment.Receipt, instance.Machine);
    }

    /// <summary>A restore can remove a seat whose confirmation is still on its way.</summary>
    private static bool WasJustRestored(World world) =>
        world.Accidents.Include(FaultKinds.DatabaseRestore, since: world.Now - 1.Seconds());
}
