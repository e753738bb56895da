namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// How far one peer was asked whom it knows: for all that it has between two of its numbers. First
/// comes what it learned last, which is most likely news; then what is new since, and page by page
/// what is older.
/// </summary>
internal sealed class PeerCursor
{
    private long? _newest;
    private long _oldest;
    private GossipMessage.PeersRequest? _asked;

    /// <summary>When the peer was last asked.</summary>
    public TimeSpan AskedAt { get; private set; }

    /// <summary>The question to begin with; replaces one that was not answered.</summary>
    public GossipMessage.PeersRequest Begin(TimeSpan now)
    {
        AskedAt = now;
        return _asked = _newest is { } newest ? new(newest, IsOlder: false) : new(0, IsOlder: true);
    }

    /// <summary>Whether this answers what was asked last.</summary>
    public bool Expects(GossipMessage.PeersResponse answer) =>
        _asked is { From: var from } && (from == 0 || from == answer.From);

    /// <summary>
    /// Returns the next question, or null when it is enough for now: older pages are asked for at
    /// once only as long as they bring news.
    /// </summary>
    public GossipMessage.PeersRequest? Follow(GossipMessage.PeersResponse answer, bool isNews)
    {
        var wasOlder = _asked!.IsOlder;
        if (wasOlder)
        {
            _newest ??= Math.Max(0, answer.From - 1);
            _oldest = answer.Through;
        }
        else
        {
            _newest = Math.Max(answer.From, answer.Through);
        }

        return _asked = !wasOlder && isNews && answer.Peers.Length == WireLimits.PeersMax
            ? new(_newest.Value, IsOlder: false)
            : _oldest > 0 && (isNews || !wasOlder)
            ? new(_oldest, IsOlder: true)
            : null;
    }
}
