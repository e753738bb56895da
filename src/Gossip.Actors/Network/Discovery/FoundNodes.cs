using Gossip.Actors.Discovery;

namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// The addresses that nodes announced on the LAN, each until its lifetime ends. Thread-safe.
/// </summary>
internal sealed class FoundNodes(IPeerAddresses peers)
{
    /// <summary>Nodes that are dialled because of this; they know the others.</summary>
    private const int NodesMax = 16;

    /// <summary>
    /// Percentages of a lifetime at which the node is asked again: RFC 6762, section 5.2.
    /// </summary>
    private static readonly int[] Reminders = [80, 85, 90, 95];

    /// <summary>
    /// Time between two queries while a node is missing. Nodes announce themselves only when they
    /// start, so after an outage of the LAN they would otherwise stay disconnected for up to the
    /// hour that <see cref="LanSchedule"/> waits.
    /// </summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromMinutes(1);

    /// <summary>Time after which a missing node is assumed to be gone permanently.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Sighting> _found = new(StringComparer.Ordinal);

    /// <summary>The latest addresses that expired without a goodbye, oldest first.</summary>
    private readonly List<(string Address, TimeSpan Since)> _missing = [];
    private TimeSpan _searchAt;

    public void Hear(AnnouncedNode node, TimeSpan now)
    {
        var lifetime = node.Lifetime < LanService.Lifetime ? node.Lifetime : LanService.Lifetime;
        lock (_gate)
        {
            _missing.RemoveAll(missing => missing.Address == node.Address);
            var isKnown = _found.TryGetValue(node.Address, out var known);
            if (lifetime == TimeSpan.Zero)
            {
                // The goodbye of one process says nothing about the next one at its address.
                if (known?.Name == node.Name)
                {
                    Forget(node.Address);
                }
            }
            else if (isKnown || (_found.Count < NodesMax && TryDiscover(node.Address)))
            {
                _found[node.Address] = new(node.Name, now, lifetime, Reminded: 0);
            }
        }
    }

    /// <summary>Forgets expired addresses. Returns whether it is time to ask for others.</summary>
    public bool Review(TimeSpan now)
    {
        var isDue = false;
        lock (_gate)
        {
            foreach (var (address, seen) in _found.ToArray())
            {
                var percent = 100 * ((now - seen.At) / seen.Lifetime);
                var reminded = Reminders.Count(at => at <= percent);
                if (percent >= 100)
                {
                    Forget(address);
                    _missing.Add((address, now));
                }
                else if (reminded > seen.Reminded)
                {
                    _found[address] = seen with { Reminded = reminded };
                    isDue = true;
                }
            }

            return IsSearchDue(now) || isDue;
        }
    }

    private bool IsSearchDue(TimeSpan now)
    {
        _missing.RemoveRange(0, Math.Max(0, _missing.Count - NodesMax));
        _missing.RemoveAll(missing => now - missing.Since > SearchTimeout);
        if (_missing.Count == 0 || now < _searchAt)
        {
            return false;
        }

        _searchAt = now + SearchInterval;
        return true;
    }

    private bool TryDiscover(string address)
    {
        try
        {
            peers.Discover(address);
            return true;
        }
        catch (GossipException)
        {
            return false; // It only looked like an address.
        }
    }

    private void Forget(string address)
    {
        _found.Remove(address);
        peers.Vanish(address);
    }

    private sealed record Sighting(string Name, TimeSpan At, TimeSpan Lifetime, int Reminded);
}
