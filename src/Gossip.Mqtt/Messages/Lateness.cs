namespace Gossip.Mqtt.Messages;

/// <summary>
/// The span in which a late message had been published, but its node was still unreachable. Both
/// times count from the start of this listener.
/// </summary>
internal sealed record Lateness(TimeSpan From, TimeSpan Until)
{
    public bool Includes(TimeSpan? time) => time > From && time < Until;
}
