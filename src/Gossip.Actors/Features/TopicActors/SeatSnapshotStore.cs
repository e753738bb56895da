using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Keeps the snapshots of topic actors in a seat. Each is an array of bytes.</summary>
internal sealed class SeatSnapshotStore : SnapshotStore
{
    private readonly SeatPersistence _seat = Context.System.GetExtension<SeatPersistence>();

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria,
        CancellationToken cancellationToken)
    {
        var range = RangeOf(persistenceId, criteria);
        var row = await _seat
            .ReadAsync(session => SqlActorRows.FindSnapshot(session, range), cancellationToken)
            .ConfigureAwait(false);
        return row is null
            ? null
            : new(new(persistenceId, row.Seq, new(row.Created, DateTimeKind.Utc)), row.Bytes);
    }

    protected override Task SaveAsync(
        SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var row = new ActorRow(metadata.SequenceNr, (byte[])snapshot, metadata.Timestamp.Ticks);
        return _seat.WriteAsync(
            session => SqlActorRows.WriteSnapshot(session, metadata.PersistenceId, row),
            cancellationToken);
    }

    protected override Task DeleteAsync(
        SnapshotMetadata metadata, CancellationToken cancellationToken) => DeleteAsync(
        new ActorRange(metadata.PersistenceId, metadata.SequenceNr, metadata.SequenceNr),
        cancellationToken);

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria,
        CancellationToken cancellationToken) =>
        DeleteAsync(RangeOf(persistenceId, criteria), cancellationToken);

    private static ActorRange RangeOf(string actor, SnapshotSelectionCriteria criteria) =>
        new(actor, criteria.MinSequenceNr, criteria.MaxSequenceNr)
        {
            FirstCreated = criteria.MinTimestamp?.Ticks ?? long.MinValue,
            LastCreated = criteria.MaxTimeStamp.Ticks,
        };

    private Task DeleteAsync(ActorRange range, CancellationToken stop) =>
        _seat.WriteAsync(session => SqlActorRows.DeleteSnapshots(session, range), stop);
}
