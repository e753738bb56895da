using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>
/// Selects the messages of a topic by subject and by headers. A message must meet all conditions.
/// The node still replicates the whole topic.
/// </summary>
public sealed record MessageSelector
{
    /// <summary>
    /// A pattern for <see cref="PublishOptions.Subject"/>, such as <c>orders.*.placed</c> or
    /// <c>orders.eu.&gt;</c>. <c>*</c> matches one token, and a final <c>&gt;</c> matches one or
    /// more. A message without a subject matches no pattern. If null, the subject is ignored.
    /// </summary>
    public string? Subject { get; init; }

    /// <summary>The headers that a message must have. Names and values are case-sensitive.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>Returns null if there is no condition.</summary>
    /// <exception cref="ArgumentException">The pattern or a header is not valid.</exception>
    internal PayloadFilter? ToFilter() => Subject is null && Headers is not { Count: > 0 }
        ? null
        : new(Subject, Headers ?? ImmutableDictionary<string, string>.Empty);
}
