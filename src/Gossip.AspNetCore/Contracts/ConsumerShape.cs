using System.Text.Json.Serialization;
using Gossip.Actors;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// The fields of a consumer's <see cref="Actors.Backlog"/>. They are left out if it was not
/// measured.
/// </summary>
internal abstract record ConsumerShape
{
    [JsonIgnore(Condition = WhenWritingNull)]
    public long? LagMessages { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public long? LagSeconds { get; init; }

    [JsonIgnore(Condition = WhenWritingDefault)]
    public bool LagIsEstimate { get; init; }

    internal Backlog? Backlog
    {
        init
        {
            LagMessages = value?.Messages;
            LagSeconds = value?.Seconds;
            LagIsEstimate = value is { IsEstimate: true };
        }
    }
}
