using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Remoting;

/// <summary>
/// Remembers the peers that were found to run the <see cref="FirstRelease"/>, and which of them the
/// operator has been warned about. Anyone can create keys, so both the list and the rate of
/// warnings are bounded.
/// </summary>
internal sealed class FirstReleasePeers(NodeClock clock)
{
    public const int PeersMax = 1024;

    public const int WarningsPerMinuteMax = 10;

    private readonly Lock _gate = new();

    /// <summary>Whether each peer has been warned about, oldest peer first.</summary>
    private readonly OrderedDictionary<Did, bool> _warned = [];

    private long _minute;
    private int _warnings;

    public bool Contains(Did peer)
    {
        lock (_gate)
        {
            return _warned.ContainsKey(peer);
        }
    }

    /// <summary>
    /// Remembers a peer and returns whether to warn about it now. A warning that exceeds the rate
    /// is postponed to a later connection of that peer.
    /// </summary>
    public bool Add(Did peer)
    {
        lock (_gate)
        {
            if (_warned.TryAdd(peer, false) && _warned.Count > PeersMax)
            {
                _warned.RemoveAt(0);
            }

            var minute = (long)clock.Now.Elapsed.TotalMinutes;
            if (minute != _minute)
            {
                (_minute, _warnings) = (minute, 0);
            }

            if (_warned[peer] || _warnings >= WarningsPerMinuteMax)
            {
                return false;
            }

            _warnings++;
            _warned[peer] = true;
            return true;
        }
    }

    /// <summary>Forgets a peer that has been upgraded.</summary>
    public void Remove(Did peer)
    {
        lock (_gate)
        {
            _warned.Remove(peer);
        }
    }
}
