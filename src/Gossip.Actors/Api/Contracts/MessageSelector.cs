using System.Collections.Immutable;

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

    /// <summary>
    /// Several patterns like <see cref="Subject"/>, of which a message must match one. If both are
    /// set, <see cref="Subject"/> is one more of them. An empty list without it is an error.
    /// </summary>
    public IReadOnlyList<string>? Subjects { get; init; }

    /// <summary>
    /// The headers that a message must have. Values are case-sensitive. The case of a name matters
    /// only if a message has it in several spellings. White space around a name or a value in this
    /// dictionary is optional.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    /// <summary>The patterns of <see cref="Subject"/> and <see cref="Subjects"/>.</summary>
    internal string[] Patterns =>
        Subject is null ? [.. Subjects ?? []] : [Subject, .. Subjects ?? []];

    /// <summary>Returns null if there is no condition.</summary>
    /// <exception cref="ArgumentException">A pattern or a header is not valid.</exception>
    internal PayloadFilter? ToFilter()
    {
        var patterns = Patterns;
        if (Subjects is not null && (patterns.Length == 0 || patterns.Any(p => p is null)))
        {
            // An empty list could mean all messages or none, and either would surprise someone.
            throw new ArgumentException(
                "MessageSelector.Subjects must not be empty or contain null. To select all "
                + "subjects, leave it unset.");
        }

        return patterns.Length == 0 && Headers is not { Count: > 0 }
            ? null
            : new(patterns, Headers ?? ImmutableDictionary<string, string>.Empty);
    }
}
