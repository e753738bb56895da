using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>Decides when a settling period ends, and when a checkpoint is written.</summary>
internal static class CheckpointCycle
{
    /// <summary>Ends the settling period if it is over, and trims the index.</summary>
    /// <param name="index">The index of one class.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="settle">Length of a period.</param>
    /// <param name="effectsPosition">How far side effects are done; null without any.</param>
    /// <param name="isCutOff">
    /// Whether this node reaches no member. It then writes no checkpoint, because it may run from a
    /// backup and lack its last one.
    /// </param>
    /// <returns>What retention may remove, and the frontier of a checkpoint that is due.</returns>
    public static (Frontier Released, Frontier? Due) Sweep(
        EntityIndex index, long now, TimeSpan settle, long? effectsPosition, bool isCutOff)
    {
        var (checkpoints, period) = (index.Checkpoints, index.Checkpoints.Period);
        var isOver = Math.Abs(now - period.Began) >= settle.TotalMilliseconds
            && !(effectsPosition < period.Position);
        if (isOver)
        {
            checkpoints.BeginPeriod(now, index.Position);
        }

        var released = Release(index);
        var mayWrite = checkpoints.Standing.Policy is { IsCheckpointer: true, IsBounded: true }
            && !isCutOff && !checkpoints.IsIncomplete;
        var repair = checkpoints.ToMerge ?? checkpoints.ToVouchFor;
        var due = isOver
            && (checkpoints.IsWorthwhile(period.Held) || checkpoints.CoversNewCut(period.Held))
            ? period.Held.Union(repair ?? Frontier.Empty)
            : repair;
        return (released, mayWrite ? due : null);
    }

    /// <summary>
    /// Returns what retention may remove. The index drops these events first, so that it never
    /// adopts a checkpoint that lacks them.
    /// </summary>
    public static Frontier Release(EntityIndex index)
    {
        var released = index.Checkpoints.Released;
        index.Trim(released);
        return released;
    }
}
