using System.Text.Json.Serialization;
using Gossip.Actors;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Status of a topic actor. State is running, restarting or parked; parkedAt is the entry that it
/// failed on, left out when creating the actor failed. The other fields are those of
/// <see cref="TopicActorStatus"/>.
/// </summary>
internal sealed record ActorShape(
    string Topic, string Name, string State, long Position, long Lag, int Failures,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? ParkedAt,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? LastError,
    long[] Skipped) : ConsumerShape
{
    [JsonIgnore(Condition = WhenWritingNull)]
    public int? ParkedAtIndex { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public int? MessagesToSkip { get; init; }

    public required MessagePosition[] SkippedMessages { get; init; }

    [JsonIgnore(Condition = WhenWritingDefault)]
    public int Retries { get; init; }

    /// <summary>In Unix milliseconds.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public long? NextRetry { get; init; }
}

internal sealed record ActorsShape(ActorShape[] Actors);
