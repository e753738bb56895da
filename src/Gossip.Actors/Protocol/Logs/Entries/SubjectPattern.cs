using System.Text;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Selects subjects, which are tokens separated by dots. As in NATS, the token <c>*</c> matches one
/// token, and a final <c>&gt;</c> matches one or more.
/// </summary>
internal sealed class SubjectPattern
{
    /// <summary>Bytes of UTF-8. A subject is repeated in every message, so it is short.</summary>
    public const int BytesMax = 256;

    private readonly string[] _tokens;

    /// <exception cref="ArgumentException">The text is not a pattern.</exception>
    public SubjectPattern(string text) => _tokens = RefusalOf(text, isPattern: true) is { } refusal
        ? throw new ArgumentException(refusal)
        : text.Split('.');

    /// <summary>Says why a text is not a subject, or not a pattern; null if it is one.</summary>
    public static string? RefusalOf(string text, bool isPattern)
    {
        var what = isPattern ? "subject pattern" : "subject";
        if (!PublishKey.IsText(text) || Encoding.UTF8.GetByteCount(text) is 0 or > BytesMax
            || text.Any(c => char.IsControl(c) || char.IsWhiteSpace(c)))
        {
            return $"A {what} must have 1 to {BytesMax} bytes of UTF-8, without white space or "
                + "control characters.";
        }

        var tokens = text.Split('.');
        var rule = tokens.Contains("") ? "A dot must stand between two tokens."
            : !text.AsSpan().ContainsAny('*', '>') ? null
            : !isPattern ? "The wildcards * and > are only for the patterns of readers."
            : tokens.Any(token => token.Length > 1 && token.AsSpan().ContainsAny('*', '>'))
                ? "A wildcard must be a whole token, as in orders.*.placed."
            : tokens.SkipLast(1).Contains(">") ? "The wildcard > must be the last token."
            : null;
        return rule is null ? null : $"The {what} '{text}' is invalid. {rule}";
    }

    /// <summary>Takes any text, because an author can put anything into the header.</summary>
    public bool Matches(ReadOnlySpan<char> subject)
    {
        var index = 0;
        foreach (var range in subject.Split('.'))
        {
            var token = subject[range];
            if (index == _tokens.Length || token.IsEmpty)
            {
                return false;
            }

            var expected = _tokens[index++];
            if (expected == ">")
            {
                return true;
            }

            if (expected != "*" && !token.SequenceEqual(expected))
            {
                return false;
            }
        }

        return index == _tokens.Length;
    }
}
