namespace Gossip.Mqtt.Messages;

/// <summary>Recognizes the messages that a peer published before it became reachable.</summary>
/// <param name="lastSeen">When the peer was last connected before, or null for never.</param>
/// <param name="returnedAt">When it was first seen again.</param>
/// <remarks>
/// Times count from the start of the listener. A peer's <i>origin</i> is what its clock showed at
/// that start. It comes from the measured difference of the clocks, so a wrong clock does no harm
/// unless it is corrected during the absence.
/// </remarks>
internal sealed class PeerReturn(TimeSpan? lastSeen, TimeSpan returnedAt)
{
    /// <summary>Covers the error in the measured difference of the clocks.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>The time in which a node notices a lost peer, or begins to catch up with one.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TimeSpan _returnedAt = returnedAt;
    private TimeSpan _lastArrival = returnedAt;
    private DateTimeOffset _origin = DateTimeOffset.MaxValue;
    private (long First, long Last)? _positions;

    /// <summary>Whether the peer's backlog has ended, so that no clock matters any more.</summary>
    public bool IsOver { get; private set; }

    public bool HasLateMessages => _positions is not null;

    /// <summary>Notes an entry of the peer as it arrives.</summary>
    public void Note(long position, DateTimeOffset time, DateTimeOffset origin, TimeSpan now)
    {
        // If the peer's clock is set meanwhile, the reading that makes messages newer applies.
        var earliest = origin < _origin ? origin : _origin;
        IsOver |= now - _lastArrival > Patience || time - earliest + Margin >= _returnedAt;
        if (!IsOver)
        {
            _origin = earliest;
            _lastArrival = now;
            _positions = (_positions?.First ?? position, position);
        }
    }

    /// <summary>Returns null unless an entry of the peer appears to be late.</summary>
    public Lateness? Judge(long position, DateTimeOffset time)
    {
        if (_positions is not var (first, last) || position < first || position > last)
        {
            return null;
        }

        // An entry from long before the absence would have arrived then, so its time is wrong.
        var published = time - _origin + Margin;
        return published < lastSeen - Patience ? null
            : new(published < lastSeen ? lastSeen.Value : published, _returnedAt);
    }
}
