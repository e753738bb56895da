using Gossip.Actors;
using Gossip.Mqtt.Messages;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Storage;

/// <summary>A client's message on its way into the topic.</summary>
internal sealed class PendingWrite(ClientMessage message, LatestWrite write, MqttPacket? answer)
{
    public ClientMessage Message => message;

    public LatestWrite Write { get; private set; } = write;

    /// <summary>The packet that promises the write. It is null for QoS 0.</summary>
    public MqttPacket? Answer { get; } = answer;

    /// <summary>Whether its QoS is above 0. Its client may have left, and then gets no answer.
    /// </summary>
    public bool NeedsDisk { get; init; } = answer is not null;

    /// <summary>Says why the message is not stored. It is null unless there is no room.</summary>
    public string? Refusal { get; set; }

    /// <summary>
    /// The previous retained message with its name, if that is unanswered and its client would
    /// repeat it after a refusal.
    /// </summary>
    public PendingWrite? Earlier { get; set; }

    /// <summary>Whether it was refused for its own size, so that repeating it is useless.</summary>
    public bool CanNeverFit => Refusal == PublishWriter.TooLarge;

    /// <summary>The refusal of this message or an earlier one, unless it is final.</summary>
    public string? TemporaryRefusal => CanNeverFit ? Earlier?.TemporaryRefusal : Refusal;

    /// <summary>Whether <see cref="LoseTo"/> was called.</summary>
    public bool HasLost { get; private set; }

    /// <summary>
    /// Refuses it together with <see cref="Earlier"/>, whose repeat would otherwise replace this
    /// newer value.
    /// </summary>
    public void FollowEarlierRefusal() => Refusal ??= Earlier?.TemporaryRefusal;

    /// <summary>Lets a retained message lose to what was written after a time.</summary>
    public void DateBack(DateTimeOffset time) =>
        Write = Write.Key is null ? Write : Write with { Version = LatestWrite.VersionAt(time) };

    /// <summary>Lets a retained message lose to the value that has a version.</summary>
    public void LoseTo(long version)
    {
        Write = Write with { Version = version - 1 };
        HasLost = true;
    }

    /// <summary>Makes it a message that only subscribers get, and that therefore needs no room.
    /// </summary>
    public void DropKey() => Write = LatestWrite.WithoutKey(Write.Message);
}
