namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Records which slots of this node's durable logs one peer has held. Its head alone does not show
/// that: below its floor are the entries that it has deleted, but also those that it has skipped or
/// given up as lost.
/// </summary>
/// <remarks>
/// The slots below a floor are released to retention once the peer deletes an entry that it has
/// shown, because it would have deleted the earlier ones too, and accepts them no more. In an idle
/// log that never happens, so they are also released after <see cref="FloorPatience"/>. They count
/// for a publish only when this node has deleted them as well. No peer can get them then, and a
/// retry with a message id would otherwise fail for as long as the id is known.
/// </remarks>
internal sealed class ProvenSlots
{
    /// <summary>The time that a connected peer gets to fetch what it had given up.</summary>
    public static readonly TimeSpan FloorPatience = TimeSpan.FromHours(1);

    private readonly Dictionary<LogId, Proof> _logs = [];

    /// <summary>Returns the first slot for which the peer counts as a holder.</summary>
    public long FirstHeldOf(LogId log) => _logs.GetValueOrDefault(log).FirstHeld;

    /// <summary>Returns the first slot that this node need not keep for the peer.</summary>
    public long FirstReleasedOf(LogId log) => _logs.GetValueOrDefault(log).First;

    public long HeadOf(LogId log) => _logs.GetValueOrDefault(log).Head;

    public long FloorOf(LogId log) => Math.Max(1, _logs.GetValueOrDefault(log).Floor);

    public void Forget(LogId log) => _logs.Remove(log);

    public void ForgetAll() => _logs.Clear();

    /// <summary>Records what the peer holds now, and returns whether other slots count.</summary>
    public bool Record(LogId log, long floor, long head)
    {
        var isContinued = _logs.TryGetValue(log, out var before) && floor <= before.Head + 1;
        var first = !isContinued ? floor
            : floor > before.Floor ? 1
            : Math.Min(before.First, floor);
        var firstHeld = isContinued ? Math.Min(before.FirstHeld, floor) : floor;
        Invariant.Holds(
            first <= firstHeld && (firstHeld == floor || floor <= before.Head + 1),
            $"a peer counts for slots of {log} that it has never shown");
        _logs[log] = new(first, firstHeld, floor, head, first > 1 ? before.DoubtedSince : null);
        return first != before.First || firstHeld != before.FirstHeld || head != before.Head;
    }

    /// <summary>Whether any log has early slots that do not count yet.</summary>
    public bool HasDoubts()
    {
        foreach (var (_, proof) in _logs)
        {
            if (proof.First > 1 || proof.First < proof.FirstHeld)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Ends the doubts that have lasted long enough; returns all logs that had one.
    /// </summary>
    public LogId[] ReviewFloors(TimeSpan now)
    {
        LogId[] doubted = [.. _logs.Where(log => log.Value.First > 1).Select(log => log.Key)];
        foreach (var log in doubted)
        {
            var proof = _logs[log];
            var since = proof.DoubtedSince ?? now;
            _logs[log] = now - since < FloorPatience
                ? proof with { DoubtedSince = since }
                : proof with { First = 1, DoubtedSince = null };
        }

        return doubted;
    }

    /// <summary>Counts the released slots that this node has deleted, and returns their logs.
    /// </summary>
    public LogId[] CountDeleted(TopicVersions topic)
    {
        LogId[] deleted =
            [.. _logs.Where(log => IsDeleted(log.Key, log.Value)).Select(log => log.Key)];
        foreach (var log in deleted)
        {
            _logs[log] = _logs[log] with { FirstHeld = _logs[log].First };
        }

        return deleted;

        bool IsDeleted(LogId log, Proof proof) =>
            proof.First < proof.FirstHeld && proof.FirstHeld <= topic.FloorOf(log);
    }

    /// <param name="First">The first slot that is released.</param>
    /// <param name="FirstHeld">The first slot that counts for a publish.</param>
    /// <param name="Floor">The floor that the peer showed last.</param>
    /// <param name="Head">The head that it showed with that floor.</param>
    /// <param name="DoubtedSince">The first round in which early slots did not count.</param>
    private readonly record struct Proof(
        long First, long FirstHeld, long Floor, long Head, TimeSpan? DoubtedSince);
}
