namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// What a node remembers of one holder in one topic. The hours of its absence are stored in one of
/// the <see cref="TopicMarks"/>. They count only while a node is running, so neither a
/// downtime of the node nor a jump of its clock ends a hold.
/// </summary>
internal sealed class HolderRecord
{
    /// <summary>A week outlasts a long weekend, and the pause of a weekly job.</summary>
    public const int HoursMax = 7 * 24;

    /// <summary>The most that one sweep counts, because the machine may have been suspended.
    /// </summary>
    private const int StepMax = 24;

    private static readonly string[] OfConsumers = Array.ConvertAll(
        [HolderKind.Group, HolderKind.Subscription, HolderKind.Actor, HolderKind.Application],
        (HolderKind kind) => $"{TopicMarks.Holder}{kind}/");

    private int? _stored;
    private TimeSpan _since;
    private object? _progress;

    /// <summary>For a peer, the sum of the heads at which it last lacked nothing.</summary>
    public long? SettledAt { get; set; }

    /// <summary>For a peer, since when it has appeared not to replicate the topic.</summary>
    public TimeSpan? UnwantedSince { get; set; }

    public static string MarkOf(Holder holder) =>
        $"{TopicMarks.Holder}{holder.Kind}/{holder.Application}\t{holder.Name}";

    /// <summary>
    /// Whether a mark is removed with its holder. The instances of a shared database all know the
    /// same consumers, but not the same peers.
    /// </summary>
    public static bool IsOfConsumer(string mark) =>
        Array.Exists(OfConsumers, prefix => TopicMarks.Is(mark, prefix));

    /// <summary>
    /// Returns the hours to store. Only a number that has not changed for an hour grows, so the
    /// instances of a shared database do not count the same hour twice.
    /// </summary>
    public int CountAbsence(int stored, Sighting sighting, TimeSpan now)
    {
        var isSeen = sighting.IsPresent || _progress?.Equals(sighting.Progress) == false;
        _since = isSeen || stored != _stored ? now : _since;
        (_stored, _progress) = (stored, sighting.Progress);
        var passed = (int)Math.Min((now - _since).TotalHours, StepMax);
        return isSeen ? 0 : Math.Min(stored + passed, HoursMax);
    }
}
