using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// The peers that have been connected, with their names and the time of their last connection. It
/// is shown to operators, and tells whether the node has ever had a peer. Thread-safe.
/// </summary>
internal sealed class PeerHistory
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Did, RememberedPeer> _peers = [];
    private HashSet<Did> _connected = [];
    private long _changes;

    /// <summary>Grows whenever a peer connects, disconnects or is removed.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _peers.Count == 0;
            }
        }
    }

    /// <summary>Returns all peers. Those that are connected have been seen just now.</summary>
    public ImmutableArray<RememberedPeer> At(long now)
    {
        lock (_gate)
        {
            return
            [
                .. _peers.Values.Select(
                    peer => _connected.Contains(peer.Did) ? peer with { LastSeen = now } : peer),
            ];
        }
    }

    public string? NameOf(Did peer)
    {
        lock (_gate)
        {
            return _peers.GetValueOrDefault(peer)?.Name;
        }
    }

    public void Restore(RememberedPeer peer)
    {
        lock (_gate)
        {
            _peers.TryAdd(peer.Did, peer);
        }
    }

    /// <summary>Records which peers are connected now.</summary>
    public void Update(ImmutableArray<Peer> connected, long now)
    {
        lock (_gate)
        {
            var before = _connected;
            _connected = [.. connected.Select(peer => peer.Did)];
            foreach (var did in before.Where(did => !_connected.Contains(did)))
            {
                Set(_peers[did] with { LastSeen = now });
            }

            foreach (var peer in connected.Reverse().DistinctBy(peer => peer.Did))
            {
                // A peer can return with a new name before its old link has ended.
                if (!before.Contains(peer.Did) || _peers[peer.Did].Name != peer.Name
                    || _peers[peer.Did].Level != peer.Level)
                {
                    Add(peer, now);
                }
            }
        }
    }

    /// <summary>Records that a peer is gone for good. That holds until it connects again.</summary>
    public void MarkRemoved(Did did)
    {
        lock (_gate)
        {
            Set((_peers.GetValueOrDefault(did) ?? new(did)) with { IsRemoved = true });
        }
    }

    /// <summary>
    /// Forgets absent peers above a number, and returns whether there were any. Strangers go first,
    /// because anybody can connect with any number of keys.
    /// </summary>
    public bool Trim(int countMax, Func<Did, bool> isInvited)
    {
        lock (_gate)
        {
            var surplus = _peers.Values.Where(peer => !_connected.Contains(peer.Did))
                .OrderByDescending(peer => (isInvited(peer.Did), peer.IsMember, peer.LastSeen))
                .Skip(countMax).ToList();
            surplus.ForEach(peer => _peers.Remove(peer.Did));
            return surplus.Count > 0;
        }
    }

    /// <summary>Anybody can claim a name or an address, so only members replace members.</summary>
    private static bool Replaces(Peer next, RememberedPeer old) =>
        (next.IsMember || !old.IsMember)
        && ((next.Name is not null && next.Name == old.Name) || old.IsAt(next.ListenAddress));

    private void Add(Peer peer, long now)
    {
        var replaced = _peers.Values
            .Where(old => !old.IsReplaced && Replaces(peer, old) && !_connected.Contains(old.Did));
        replaced.ToList().ForEach(old => Set(old with { IsReplaced = true }));
        Set(new(peer.Did)
        {
            Name = peer.Name,
            Address = peer.ListenAddress,
            DialedAddress =
                peer.DialedAddress ?? _peers.GetValueOrDefault(peer.Did)?.DialedAddress ?? "",
            LastSeen = now,
            IsMember = peer.IsMember,
            Level = peer.Level,
        });
    }

    private void Set(RememberedPeer peer)
    {
        _peers[peer.Did] = peer;
        Interlocked.Increment(ref _changes);
    }
}
