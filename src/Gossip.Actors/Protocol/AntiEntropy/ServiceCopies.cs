using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Remembers which other services have replicated a topic in this run, and what their instances had
/// claimed when they disconnected. A service that is scaled to zero still has that.
/// </summary>
internal sealed class ServiceCopies
{
    private readonly Dictionary<(string Service, LogId Log), IntervalSet> _claimed = [];

    /// <summary>See <see cref="Peer.ServiceName"/>.</summary>
    public ImmutableHashSet<string> Met { get; private set; } = [];

    public void Meet(string service) => Met = Met.Add(service);

    public void Remember(string service, PeerVersions peer, IEnumerable<LogId> logs)
    {
        foreach (var log in logs)
        {
            _claimed[(service, log)] = ClaimOf(service, log).Union(peer.ClaimOf(log).Covered);
        }
    }

    public IntervalSet ClaimOf(string service, LogId log) =>
        _claimed.GetValueOrDefault((service, log), IntervalSet.Empty);
}
