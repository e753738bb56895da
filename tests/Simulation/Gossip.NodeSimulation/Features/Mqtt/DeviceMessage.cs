using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>What a device knows about one of its messages or wills.</summary>
internal sealed class DeviceMessage(Device author, Command step)
{
    public Device Author => author;

    /// <summary>The whole payload.</summary>
    public string Marker { get; } = Markers.Of("mqtt", step.Number("n"));

    public ushort PacketId => (ushort)step.Number("n");

    public bool IsWill => step.Has("will");

    public string Name => $"plant/{step.Text(IsWill ? "will" : "name")}";

    public bool IsRetained => step.Has("retain");

    /// <summary>Whether its device sends it without waiting for CONNACK.</summary>
    public bool IsEarly => step.Has("early");

    /// <summary>Whether each attempt follows a message that the listener must drop.</summary>
    public bool FollowsOversized => step.Has("after-oversized");

    public MqttQualityOfServiceLevel Qos => step.Number("qos") == 2
        ? MqttQualityOfServiceLevel.ExactlyOnce
        : MqttQualityOfServiceLevel.AtLeastOnce;

    /// <summary>When it was first sent. For a will, this is when its connection broke.</summary>
    public TimeSpan? SentAt { get; set; }

    /// <summary>Whether its device has sent it in more than one connection.</summary>
    public bool WasRepeated { get; set; }

    /// <summary>When it was acknowledged. For a will, this is when it was first seen.</summary>
    public TimeSpan? StoredAt { get; set; }

    public override string ToString() => Marker;
}
