namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>Decides whether a queued message goes to a handler.</summary>
internal sealed class DeliveryRules(
    PayloadFilter? filter, FinishedRanges finished, RecentMessages handled)
{
    public enum Verdict
    {
        Deliver,

        /// <summary>The message counts as handled.</summary>
        Pass,

        /// <summary>It cannot be decided yet, and later messages must not overtake it.</summary>
        Wait,
    }

    /// <summary>Whether another live worker has other rules, and so maybe another filter.</summary>
    public bool DoWorkersDiffer { get; set; }

    /// <param name="item">A message whose content is in memory.</param>
    /// <param name="isFirst">Whether all earlier messages with its key are finished.</param>
    /// <param name="progress">The progress of the group.</param>
    public Verdict Decide(QueuedMessage item, bool isFirst, MessageFrontier progress)
    {
        var entry = item.Entry.Content!;
        if (entry.Payloads[item.Index].IsErased)
        {
            return Verdict.Pass;
        }

        // Progress is shared, so passing over a message would take it from the other worker too.
        if (filter?.Matches(entry.Payloads[item.Index]) == false)
        {
            return DoWorkersDiffer ? Verdict.Wait : Verdict.Pass;
        }

        if (entry.Originals?[item.Index] is { } original && WasHandled(original, item, progress))
        {
            return Verdict.Pass;
        }

        return entry.Copies is null ? Verdict.Deliver : DecideByCopies(item, isFirst, progress);
    }

    private bool WasHandled(
        WithdrawnOriginal original, QueuedMessage copy, MessageFrontier progress)
    {
        var (log, slot, isUnique) = original;
        var bucket = Buckets.Bit(copy.Bucket.Number);
        return (progress.Contains(log, slot, bucket)
                || finished.Contains(copy.Bucket.Epoch, log, slot, bucket))
            && (isUnique || handled.Contains(log, slot));
    }

    /// <summary>
    /// Whether a message was republished, and has an id with which its caller may have retried it.
    /// Before a fork was known, that retry may have been passed for progress in the other branch.
    /// </summary>
    private static bool MayFollowPassedRetry(QueuedMessage item) =>
        item.Entry.Content!.Originals?[item.Index] is not { IsUnique: true }
        && WithdrawnCopy.IsCopyWithCallersId(
            item.Entry.Content.Payloads[item.Index], item.Entry.Content.Entry.SignedHeader.Topic);

    /// <summary>
    /// A message is passed only once its copy is finished. If it were passed earlier and the worker
    /// crashed, the next worker would take it for the handled one, and pass the other too.
    /// </summary>
    private Verdict DecideByCopies(QueuedMessage item, bool isFirst, MessageFrontier progress)
    {
        var (entry, epoch) = (item.Entry.Content!, item.Bucket.Epoch);
        var bucket = Buckets.Bit(item.Bucket.Number);
        var copies = entry.Copies![item.Index];
        var isSentBack = epoch.Reopened.Contains(entry.Log, entry.SlotOf(item.Index), bucket);
        var needsProof = MayFollowPassedRetry(item);
        foreach (var (log, slot, _, _) in copies.Select(copy => copy.Range))
        {
            // A copy that was not sent back with a dead letter had only been passed.
            if ((!isSentBack || epoch.Reopened.Contains(log, slot, bucket))
                && (progress.Contains(log, slot, bucket)
                    || finished.Contains(epoch, log, slot, bucket))
                && (!needsProof || handled.Contains(log, slot)))
            {
                return Verdict.Pass;
            }
        }

        return !isFirst && copies.Any(copy => copy.Position <= entry.Position)
            ? Verdict.Wait
            : Verdict.Deliver;
    }
}
