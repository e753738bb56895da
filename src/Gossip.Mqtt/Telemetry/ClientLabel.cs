using System.Net;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Telemetry;

/// <summary>Names a connection in the log.</summary>
internal sealed record ClientLabel(ClientKey Client, EndPoint? Address)
{
    public override string ToString() => Address is null ? $"{Client}" : $"{Client} at {Address}";
}
