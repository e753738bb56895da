namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The <see cref="RememberedLogs"/> of a topic as frontiers, for all its groups.
/// </summary>
internal sealed class RememberedSets
{
    private readonly SlotFrontier<long> _known = new(_ => [new(1, 1)]);
    private readonly SlotFrontier<long> _beginnings = new(gone => IntervalSet.UpTo(gone));
    private readonly SlotFrontier<long> _uncounted =
        new(gone => IntervalSet.UpTo(Math.Max(0, gone - 1)));

    /// <summary>Names the logs.</summary>
    public MessageFrontier Known { get; private set; } = MessageFrontier.Empty;

    /// <summary>The slots that have expired here, or that no peer could serve.</summary>
    public MessageFrontier Missing { get; private set; } = MessageFrontier.Empty;

    public MessageFrontier Beginnings => _beginnings.Current;

    /// <summary>
    /// The beginnings without their last slots. Nothing tells how long ago a beginning was
    /// written, so it counts as one lost entry at most.
    /// </summary>
    public MessageFrontier Uncounted => _uncounted.Current;

    public TimeSpan Period { get; private set; }

    public void Update(RememberedLogs logs, MessageFrontier missing)
    {
        Known = _known.Convert(logs.Beginnings);
        _beginnings.Convert(logs.Beginnings);
        _uncounted.Convert(logs.Beginnings);
        Missing = missing;
        Period = logs.Period;
    }

    /// <summary>A worker can read the first entry of a log before the topic reports it.
    /// </summary>
    public void Add(GroupPage page) =>
        Known = Known.Union(MessageFrontier.OfLogs(page.Entries.Select(e => e.Log).Distinct()));
}
