using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Gossip.NodeSimulation;

/// <summary>Checks the disks at the moment at which a relay deletes a row.</summary>
internal sealed class RowDeletionWatch(OutboxFeature outbox, Instance instance)
    : DbCommandInterceptor
{
    public override ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result,
        CancellationToken cancellationToken = default)
    {
        if (result > 0 && command.CommandText.StartsWith("DELETE", StringComparison.Ordinal))
        {
            using var query = command.Connection!.CreateCommand();
            query.CommandText = "SELECT group_concat(Headers) FROM GossipOutbox";
            var left = $"{query.ExecuteScalar()}";
            outbox.Rows.All
                .Where(row => row.DeletedAt is null)
                .Where(row => !left.Contains(row.Marker, StringComparison.Ordinal))
                .ToList().ForEach(Check);
        }

        return new(result);
    }

    private void Check(OutboxRow row)
    {
        var world = outbox.World;
        row.DeletedAt = world.Now;
        instance.Note($"deleted the row of {row}");

        // A disk can be lost between its confirmation and the deletion.
        if (row.CanceledAt is null && !instance.HasLostSeat
            && !world.Accidents.Include(FaultKinds.DiskLoss, since: row.SavedAt))
        {
            var peers = Math.Max(
                outbox.Options.Acks?.PeerCount ?? 0, outbox.AcksOf(row.Step).PeerCount);
            outbox.CheckReceipt(instance, row.Marker, peers);
        }
    }
}
