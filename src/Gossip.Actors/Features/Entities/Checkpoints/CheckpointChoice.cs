using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// The rules by which a node chooses the checkpoint of a class, and the events that it may delete.
/// </summary>
/// <param name="complete">The checkpoints of which the node has all parts.</param>
/// <param name="read">The slots whose events the node has.</param>
/// <param name="standing">What the topic says of these checkpoints.</param>
/// <param name="segmentLength">The unit in which retention deletes events.</param>
internal sealed class CheckpointChoice(
    IReadOnlyCollection<CompleteCheckpoint> complete, Frontier read, CheckpointStanding standing,
    SegmentLength segmentLength)
{
    /// <summary>
    /// The last slot that was removed from each log. A log that was cut below its floor has no slot
    /// left that would show the floor.
    /// </summary>
    private IEnumerable<SeenLog> Removed => read.BelowFloors(segmentLength).Concat(
        from cut in standing.Cuts
        where cut.Value.Seq > 1 && !read.Contains(cut.Key, cut.Value.Seq - 1)
        select new SeenLog(cut.Key, cut.Value.Seq - 1));

    /// <summary>
    /// Returns the checkpoint to use. It must contain the events that this node has deleted. Among
    /// those that do, all nodes choose alike; a withdrawn one is used only if no other will do.
    /// </summary>
    public Checkpoint Choose()
    {
        var removed = Removed.ToArray();
        return complete.Where(one => !one.Manifest.IsWithdrawn || standing.IsValid(one.Source))
            .Select(one => one.Manifest)
            .Append(Checkpoint.None)
            .MaxBy(one => (removed.Count(one.Frontier.Contains), !one.IsWithdrawn, one.Rank))!;
    }

    /// <summary>
    /// Whether events were removed that the current checkpoint does not contain. The log of a
    /// revoked member is exempt, so that the owner can end a gap that the member made up, unless a
    /// withdrawn checkpoint shows that the events existed.
    /// </summary>
    public bool IsIncomplete(Checkpoint current) =>
        read.BelowFloors(segmentLength)
            .Any(slot => !current.Frontier.Contains(slot) && !standing.IsOfFormerMember(slot.Log))
        || complete.Any(one => one.Manifest.IsWithdrawn && Removed.Any(
            slot => one.Manifest.Frontier.Contains(slot) && !current.Frontier.Contains(slot)));

    /// <summary>
    /// Returns those of the settled events that may be deleted. The owner and each successor must
    /// hold the current checkpoint, and this node every checkpoint that they hold. Other nodes may
    /// depend on a rival, so only events that all rivals contain are released.
    /// </summary>
    public Frontier Release(Checkpoint current, Frontier settled) =>
        complete.Any(one => one.Manifest.Id == current.Id && standing.IsAcknowledged(one.Source))
        && !current.IsWithdrawn
        && !IsIncomplete(current)
        && standing.Acknowledged.All(slot => read.Reaches(slot) || current.Frontier.Reaches(slot))
            ? RivalsOf(current).Aggregate(
                settled.Intersect(current.Frontier), (released, rival) => released.Intersect(rival))
            : Frontier.Empty;

    /// <summary>
    /// Returns what a new checkpoint must add to replace the rivals whose events are here; null if
    /// there are none. Until then, nodes that deleted different events use different checkpoints.
    /// </summary>
    public Frontier? ToMerge(Checkpoint current) => RivalsOf(current)
        .Where(rival => read.Union(current.Frontier).Contains(rival))
        .Aggregate((Frontier?)null, (all, rival) => rival.Union(all ?? Frontier.Empty));

    /// <summary>The contents of checkpoints that count and have events that this one lacks.
    /// </summary>
    private IEnumerable<Frontier> RivalsOf(Checkpoint current) => complete
        .Where(one => !one.Manifest.IsWithdrawn && one.Manifest.Id != current.Id)
        .Select(one => standing.WithoutCuts(one.Manifest.Frontier))
        .Where(rival => !current.Frontier.Contains(rival));
}

/// <summary>A checkpoint of which all parts are here.</summary>
internal sealed record CompleteCheckpoint(Checkpoint Manifest, CheckpointSource Source);
