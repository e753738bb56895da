using System.Collections.Immutable;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Sessions;

/// <summary>The packet ids that a persistent session may have open, as its record holds them.
/// </summary>
/// <param name="Salt">With a listener's id, it determines the block of QoS 2 ids.</param>
/// <param name="Block">The block that the record's connection used; see <see cref="PacketIds"/>.
/// </param>
internal sealed record StoredExchanges(long Salt, int Block)
{
    /// <summary>Whether the connection has ended, and the lists have all open exchanges.</summary>
    public bool IsComplete { get; init; }

    /// <summary>The client's unreleased messages, each with a checksum of its content.</summary>
    public ImmutableArray<(ushort Id, uint Checksum)> Inbound { get; init; } = [];

    /// <summary>The messages that the client has not acknowledged, in order.</summary>
    public ImmutableArray<StoredDelivery> Outbound { get; init; } = [];

    /// <summary>Covers the messages that are finished or in <see cref="Outbound"/>.</summary>
    public string SentCursor { get; init; } = "";

    /// <summary>The QoS 2 ids that the client may hold, and whose messages are not known.</summary>
    public ImmutableArray<ushort> Doubted { get; init; } = [];

    /// <summary>The names of the retained messages that only <see cref="Outbound"/> repeats.
    /// </summary>
    public IEnumerable<string> ValueNames => Outbound.Select(d => d.ValueName).OfType<string>();

    /// <summary>
    /// Gives up the deliveries, whose messages the session's cursor then repeats. The
    /// <see cref="ValueNames"/> must become corrections.
    /// </summary>
    public StoredExchanges WithoutOutbound() => this with
    {
        Outbound = [],
        SentCursor = "",
        Doubted = [.. Doubted, .. Outbound.Where(d => d.Fields.Qos == 2).Select(d => d.Id)],
    };
}

/// <summary>An unacknowledged message, with enough to send it again from any node.</summary>
/// <param name="Fields">Its packet id, QoS, retain flag and subscription identifiers.</param>
/// <param name="IsReceived">Whether only its PUBREL is repeated, which needs no content.</param>
internal sealed record StoredDelivery(PublishFields Fields, bool IsReceived)
{
    public ushort Id => Fields.PacketId;

    /// <summary>Whether the session's cursor must stay before it.</summary>
    public bool HoldsCursor { get; init; }

    /// <summary>The id of the message in the topic, or empty.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>A copy of a small message that has no id, such as a retained one.</summary>
    public ClientMessage? Copy { get; init; }

    /// <summary>The name whose retained message is sent if there is neither an id nor a copy.
    /// </summary>
    public string RetainedName { get; init; } = "";

    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The name, if it is a retained message that does not come from the topic.</summary>
    public string? ValueName =>
        Copy is { IsRetained: true } ? Copy.Name : RetainedName is "" ? null : RetainedName;
}
