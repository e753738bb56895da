using System.Text.RegularExpressions;

namespace Gossip.Host.Configuration.Hocon;

/// <summary>Recognizes YAML, so that an error can name it. YAML is never parsed.</summary>
internal static partial class Yaml
{
    public static bool Resembles(string text) =>
        YamlLine().IsMatch(text) && !HoconLine().IsMatch(text);

    /// <summary>A document marker, a key with nothing after its colon, or a list item.</summary>
    [GeneratedRegex(
        @"^(?:---\r?$|(?>[ \t]*)(?:(?>[\w.-]+):(?>[ \t]*)(?:#.*)?\r?$|- ))",
        RegexOptions.Multiline)]
    private static partial Regex YamlLine();

    /// <summary>An equals sign or a brace, after a key or at the start of a line.</summary>
    [GeneratedRegex(@"^(?>[ \t]*)(?>[\w.""-]*)(?>[ \t]*)[={}]", RegexOptions.Multiline)]
    private static partial Regex HoconLine();
}
