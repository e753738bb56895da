using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>A checked <c>MessageSelector</c>. Immutable.</summary>
internal sealed class PayloadFilter
{
    private readonly SubjectPattern? _subject;
    private readonly ImmutableArray<KeyValuePair<string, string>> _headers;
    private readonly string _text;

    /// <exception cref="ArgumentException">The pattern or a header is not valid.</exception>
    public PayloadFilter(string? subject, IEnumerable<KeyValuePair<string, string>> headers)
    {
        _subject = subject is null ? null : new(subject);
        _headers = [.. headers.OrderBy(header => header.Key, StringComparer.Ordinal)];
        if (_headers.Any(header => header.Key.Length == 0 || header.Value is null))
        {
            throw new ArgumentException("A header in a filter must have a name and a value.");
        }

        _text = string.Join('&', _headers
            .Select(h => $"header={Uri.EscapeDataString(h.Key)}={Uri.EscapeDataString(h.Value)}")
            .Prepend(subject is null ? null : $"subject={subject}")
            .OfType<string>());
    }

    public bool Matches(Payload payload)
    {
        foreach (var (name, value) in _headers)
        {
            if (payload.HeaderOf(name) != value)
            {
                return false;
            }
        }

        return _subject is null || _subject.Matches(payload.HeaderOf(Payload.SubjectHeader));
    }

    /// <summary>The same text for the same filter. The workers of a group compare it.</summary>
    public override string ToString() => _text;
}
