namespace Gossip.Actors.Features.Delayed.Rules;

/// <summary>The moment at which this node should try to publish a delayed message.</summary>
/// <param name="At">That moment in milliseconds of the monotonic clock.</param>
/// <param name="Terms">The schedule.</param>
/// <param name="KnownSince">When this node made or received it, by the monotonic clock.</param>
internal sealed record ScheduleTurn(long At, ScheduleTerms Terms, TimeSpan KnownSince)
{
    public string Id => Terms.Id;

    /// <summary>When this node made the schedule; null unless it did so in this run.</summary>
    public TimeSpan? MadeAt { get; init; }
}

/// <summary>What decides when a delayed message is published.</summary>
/// <param name="Id">Its message id.</param>
/// <param name="Author">The DID of the node that has scheduled it.</param>
/// <param name="Version">When that was, in Unix microseconds.</param>
/// <param name="Index">Orders the messages of one call.</param>
/// <param name="DueAt">In Unix milliseconds; null if the schedule is malformed.</param>
internal sealed record ScheduleTerms(
    string Id, string Author, long Version, int Index, long? DueAt);
