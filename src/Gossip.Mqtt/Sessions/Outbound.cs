using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Sessions;

/// <summary>A message on its way to one client.</summary>
internal sealed class Outbound(Publication message, PublishFields fields)
{
    public Publication Message => message;

    public PublishFields Fields { get; set; } = fields;

    /// <summary>Null for a retained or shared message, which does not hold the cursor back.
    /// </summary>
    public PlacedMessage? Source { get; init; }

    /// <summary>For a retained message, the scan that would read it next.</summary>
    public RetainedScan? Scan { get; init; }

    /// <summary>Whether it is a current value that follows an older one.</summary>
    public bool IsCorrection { get; init; }

    /// <summary>Tells a shared subscription whether the client has taken the message.</summary>
    public Action<bool>? Settle { get; init; }

    /// <summary>Whether the client has sent PUBREC, so that only PUBREL is repeated.</summary>
    public bool IsReceived { get; set; }

    /// <summary>Set if an earlier connection has sent it.</summary>
    public StoredDelivery? Inherited { get; init; }

    public long Sequence { get; set; }

    public int Size => Source?.Size ?? message.Size;
}
