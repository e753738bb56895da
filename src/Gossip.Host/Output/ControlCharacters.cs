namespace Gossip.Host.Output;

/// <summary>Makes control characters visible, so that text cannot control a terminal.</summary>
internal static class ControlCharacters
{
    /// <summary>Writes each control character but tabs and line ends as <c>\xNN</c>.</summary>
    public static string Escape(string text) => !text.Any(IsUnsafe)
        ? text
        : string.Concat(text.Replace(Environment.NewLine, "\n", StringComparison.Ordinal)
            .Select(c => IsUnsafe(c) ? $"\\x{(int)c:x2}" : $"{c}"));

    private static bool IsUnsafe(char c) => char.IsControl(c) && c is not ('\t' or '\n');
}
