using Akka.Event;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>Checks whether the entries behind a topic actor's snapshot are still valid.</summary>
internal sealed class SnapshotCheck(
    StoreAccess storage, DeliveryWatermarks watermarks, TopicId topic, string name)
{
    private readonly TopicReader _reader = new(storage, watermarks, topic);
    private readonly FormerActorSource _former = new(storage, topic, name);

    public async Task<Past> LookBackAsync(ActorSnapshot? snapshot, TopicActorBeginning beginning)
    {
        var disturbances = watermarks.DisturbancesOf(topic);
        var history = await _reader.HistoryAsync(default).ConfigureAwait(false);
        var former = await _former
            .ReadAsync(history, withSnapshot: snapshot is null && !beginning.IsAnew)
            .ConfigureAwait(false);
        if (former is not null && beginning.DiscardsState)
        {
            await _former.DiscardSnapshotAsync().ConfigureAwait(false);
        }

        var position = (long?)snapshot?.Position ?? former?.Snapshot?.Position ?? 0;
        var last = (await _reader.FindAsync(position, default).ConfigureAwait(false))?.Id;
        return new(
            history, disturbances, last, snapshot is null ? null : Refuse(snapshot, history, last),
            former);
    }

    private string? Refuse(ActorSnapshot snapshot, DeliveryHistory history, EntryId? last)
    {
        var position = (long)snapshot.Position;
        var isForgetting = history.Forgotten > (long)snapshot.Forgotten;
        var deletedTo = (long)(snapshot.Handled?.DeletedTo ?? 0);
        var isThere = last is { } id
            ? id.Hash.ToArray().AsSpan().SequenceEqual(snapshot.Entry.Span)
            : position == 0 || (isForgetting && !IsLost(position));
        return (long)snapshot.TakenBack != history.TakenBack || !isThere
                ? "entries that it had received no longer count"
            : isForgetting && history.ForgottenTo > Math.Max(position, deletedTo)
                ? "retention has deleted entries that came after it"
            : null;
    }

    private bool IsLost(long position) =>
        watermarks.LastBeforeLoss(topic, position) is not null;

    /// <param name="History">The current history.</param>
    /// <param name="Disturbances">Number of disturbances, read before the history.</param>
    /// <param name="Last">The entry at the snapshot's position.</param>
    /// <param name="Refusal">Why the snapshot cannot be used; null when it can.</param>
    /// <param name="Former">
    /// What release 228347b stored. It includes a snapshot only if the actor is to start from it.
    /// </param>
    public sealed record Past(
        DeliveryHistory History, long Disturbances, EntryId? Last, string? Refusal,
        FormerActor? Former)
        : IDeadLetterSuppression;
}
