using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Sessions.Handover;

/// <summary>What listeners tell each other through the clients topic, stored as JSON.</summary>
/// <param name="From">The run of the listener that wrote it.</param>
/// <param name="Id">The number that the asking listener gave its request.</param>
[JsonDerivedType(typeof(HandoverRequest), "request")]
[JsonDerivedType(typeof(HandoverAnswer), "answer")]
internal abstract record HandoverMessage(long From, long Id);

/// <summary>Asks listeners to end a client's connection, and to say when all is stored.</summary>
/// <param name="From">The listener at which the client is connecting.</param>
/// <param name="Id">The number of the request.</param>
/// <param name="To">The listeners that must answer.</param>
/// <param name="Client">Null if the sender only wants to catch up.</param>
/// <param name="Rank">The connection with the higher rank survives.</param>
internal sealed record HandoverRequest(
    long From, long Id, ImmutableArray<long> To, ClientKey? Client, long Rank)
    : HandoverMessage(From, Id)
{
    /// <summary>
    /// Set if an operator ends the connection. After this time, the operator has been told that it
    /// failed, so the request is ignored.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? OperatorDeadline { get; init; }
}

/// <summary>Says that the sender has no earlier connection of the client any more.</summary>
/// <param name="From">The listener that answers.</param>
/// <param name="Id">The number of the request.</param>
/// <param name="To">The listener that asked.</param>
internal sealed record HandoverAnswer(long From, long Id, long To) : HandoverMessage(From, Id)
{
    /// <summary>An order token for all messages and wills that the sender has stored.</summary>
    public string Messages { get; init; } = "";

    /// <summary>An order token for all session records that the sender has stored.</summary>
    public string Records { get; init; } = "";
}
