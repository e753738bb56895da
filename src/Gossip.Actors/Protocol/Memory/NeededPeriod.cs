namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// The time from which on a node needs the entries of a backplane's or a request's topic. Members
/// are told its length instead of its beginning, so their clocks need not agree with this one.
/// </summary>
/// <param name="Start">This node's clocks when the period began.</param>
internal sealed record NeededPeriod(ClockReading Start)
{
    /// <summary>A time service may change a clock's rate by a twelfth while it corrects it.
    /// </summary>
    private const double RateRatioMax = 1.125;

    /// <summary>A starting process is slow, and should seldom have to ask twice.</summary>
    private static readonly TimeSpan MarginMin = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns null for a topic of which a node needs all that its peers hold.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="joined">When the node has joined it in this run.</param>
    /// <param name="preparation">The part of the node's start before its elapsed time.</param>
    public static NeededPeriod? Of(TopicName topic, ClockReading joined, TimeSpan preparation)
    {
        // A cache can load values before it joins its topic.
        var uptime = preparation + joined.Elapsed;
        var nodeStart = new ClockReading(
            -preparation, joined.Uncorrected.UnixMilliseconds - (long)uptime.TotalMilliseconds);
        return topic.Value == TopicName.OfCacheBackplane ? new(nodeStart)
            : topic.IsOfBackplane || CompanionTopics.SourceOfRequests(topic) is not null
                ? new(joined)
            : null;
    }

    /// <summary>Returns the longest time for which a peer can have held a needed entry.</summary>
    public TimeSpan LengthAt(ClockReading now) =>
        PauseHistory.MeasureGap(Start, now) * RateRatioMax;

    /// <summary>Returns a length that should still cover the period when an answer arrives.
    /// </summary>
    public TimeSpan LengthAfter(TimeSpan roundTrip, ClockReading now) =>
        LengthAt(now) + (2 * roundTrip) + MarginMin;
}
