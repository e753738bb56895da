using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Telemetry;

namespace Gossip.Mqtt.Context;

/// <summary>What all parts of a listener use.</summary>
internal sealed record ListenerContext(
    GossipNode Node, MqttOptions Options, TimeProvider Time, ListenerReports Reports)
{
    /// <summary>Few clients give up sooner, and a false alarm only delays input briefly.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1.5);

    /// <summary>Identifies this run, so that a restarted node knows its old connections as dead.
    /// </summary>
    public long Id { get; } = NodeRandom.NextInt64();

    public int PayloadLimit => NodeStore.PayloadLimit(Node);

    /// <summary>The time that the node trusts.</summary>
    public DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>The time by which a session or a message has certainly expired.</summary>
    public DateTimeOffset ExpiredBy => Clocks.Earliest(Node, Time);

    /// <summary>The latest pause of the process, or null.</summary>
    public ProcessPause? LastPause =>
        Options.FindLastPause is { } find ? find() : ProcessPause.FindLast(Node, PauseMin);
}
