using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>A checked <c>MessageSelector</c>. Immutable.</summary>
internal sealed class PayloadFilter
{
    private readonly ImmutableArray<SubjectPattern> _subjects;
    private readonly ImmutableArray<KeyValuePair<string, string>> _headers;
    private readonly string _text;

    /// <param name="subjects">Patterns of which one must match, if there are any.</param>
    /// <param name="headers">The headers that a payload must have.</param>
    /// <exception cref="ArgumentException">A pattern or a header is not valid.</exception>
    public PayloadFilter(
        IEnumerable<string> subjects, IEnumerable<KeyValuePair<string, string>> headers)
    {
        string[] patterns = [.. subjects.Distinct().Order(StringComparer.Ordinal)];
        Patterns = patterns;
        _subjects = [.. patterns.Select(pattern => new SubjectPattern(pattern))];
        _headers = [.. headers.OrderBy(header => header.Key, StringComparer.Ordinal)];
        if (_headers.Any(header => header.Key.Length == 0 || header.Value is null))
        {
            throw new ArgumentException("A header in a filter must have a name and a value.");
        }

        // A pattern has no spaces, so several never have the text of a single one.
        _text = string.Join('&', _headers
            .Select(h => $"header={Uri.EscapeDataString(h.Key)}={Uri.EscapeDataString(h.Value)}")
            .Prepend(patterns.Length == 0 ? null : $"subject={string.Join(" or ", patterns)}")
            .OfType<string>());
    }

    public IReadOnlyList<string> Patterns { get; }

    /// <summary>Whether two names differ at most in case and surrounding white space.</summary>
    public static bool IsSpellingOf(string one, string other) =>
        one.AsSpan().Trim().Equals(other.AsSpan().Trim(), StringComparison.OrdinalIgnoreCase);

    public bool Matches(Payload payload)
    {
        foreach (var (name, value) in _headers)
        {
            if ((payload.HeaderOf(name) ?? HeaderInAnySpelling(payload, name)) is not { } actual
                || (actual != value && !value.AsSpan().Trim().SequenceEqual(actual)))
            {
                return false;
            }
        }

        return _subjects.IsEmpty || MatchesSubject(payload.HeaderOf(Payload.SubjectHeader));
    }

    /// <summary>
    /// The same text for the same filter, in every release. The workers of a group compare it.
    /// </summary>
    public override string ToString() => _text;

    private static string? HeaderInAnySpelling(Payload payload, string name)
    {
        foreach (var header in payload.Headers)
        {
            if (IsSpellingOf(header.Key, name))
            {
                return header.Value;
            }
        }

        return null;
    }

    private bool MatchesSubject(string? subject)
    {
        foreach (var pattern in _subjects)
        {
            if (pattern.Matches(subject))
            {
                return true;
            }
        }

        return false;
    }
}
