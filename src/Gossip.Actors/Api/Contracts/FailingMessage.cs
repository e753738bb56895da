namespace Gossip.Actors;

/// <summary>A message that has failed in a consumer group, and waits for its next attempt.
/// </summary>
/// <param name="Id">Its <see cref="Message{T}.Id"/>, with which you retry it or give it up.</param>
/// <param name="Attempts">The number of attempts that have failed.</param>
public sealed record FailingMessage(string Id, int Attempts)
{
    /// <summary>The name of its type; null if it has none.</summary>
    public string? TypeName { get; init; }

    /// <summary>Its partition key; null if it has none.</summary>
    public string? PartitionKey { get; init; }

    /// <summary>When it first failed; null if its worker runs release 0.6.0.</summary>
    public DateTimeOffset? FailingSince { get; init; }

    /// <summary>The earliest time of the next attempt; null if its worker runs release 0.6.0.
    /// </summary>
    public DateTimeOffset? NextAttempt { get; init; }

    /// <summary>
    /// The first 400 bytes of the error of its last attempt. It is null if its worker runs release
    /// 0.6.0, and for the later messages if hundreds have different errors.
    /// </summary>
    public string? LastError { get; init; }

    /// <summary>Whether it was given up, and waits for a worker to write its dead letter.</summary>
    public bool IsGivenUp { get; init; }
}
