using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>
/// The values that most parts of a node need. Do not add a service here: a class receives the
/// services that it uses through its constructor.
/// </summary>
internal sealed class NodeContext(
    LocalNode self, GossipOptions options, NodeClock clock, ILogger logger,
    CancellationToken stopping)
{
    public LocalNode Self => self;

    public GossipOptions Options => options;

    public TimeProvider Time => clock.Time;

    public ClockReading Now => clock.Now;

    public NodeClock Clock => clock;

    public ILogger Logger => logger;

    /// <summary>Stands in for <see cref="Logger"/> when a part fails in an outage.</summary>
    public OutageLog Outage => StoreWaits.Log;

    public StoreWaits StoreWaits { get; } = new(new(logger, clock.Time), clock.Time, stopping);

    /// <summary>Is cancelled when the node stops, after its sessions have ended.</summary>
    public CancellationToken Stopping => stopping;
}
