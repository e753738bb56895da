namespace Gossip.Host.Output;

/// <summary>Makes control characters visible, so that text cannot control a terminal.</summary>
internal static class ControlCharacters
{
    /// <summary>
    /// Writes each control character but tabs and line ends as <c>\xNN</c> or <c>\uNNNN</c>.
    /// </summary>
    public static string Escape(string text) => !text.Any(IsUnsafe)
        ? text
        : Escape(text.Replace(Environment.NewLine, "\n", StringComparison.Ordinal), IsUnsafe);

    /// <summary>Escapes only the characters that would split a text into several lines.</summary>
    public static string EscapeLineEnds(string text) => Escape(text, c => c is '\n' or '\r');

    private static string Escape(string text, Func<char, bool> isEscaped) => !text.Any(isEscaped)
        ? text
        : string.Concat(text.Select(c => isEscaped(c) ? EscapeOf(c) : $"{c}"));

    private static string EscapeOf(char c) => c <= 0xff ? $"\\x{(int)c:x2}" : $"\\u{(int)c:x4}";

    private static bool IsUnsafe(char c) =>
        (char.IsControl(c) && c is not ('\t' or '\n')) || ChangesLayout(c);

    /// <summary>
    /// Unicode's controls of the text direction, which reorder what follows them, and its line and
    /// paragraph separators. Joiners are not among them, because emoji and many scripts need them.
    /// </summary>
    private static bool ChangesLayout(char c) => c is '\u061c' or '\u200e' or '\u200f'
        or (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
