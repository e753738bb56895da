using System.Collections.Immutable;
using System.Text.Json;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Converts between an enum and the text that a public record has for it, such as
/// <c>owner-by-succession</c>. The record stores only the text, so that it equals one that an
/// application has constructed.
/// </summary>
internal static class EnumText<T>
    where T : struct, Enum
{
    private static readonly ImmutableArray<T> Values = [.. Enum.GetValues<T>()];
    private static readonly ImmutableArray<string> Texts =
        [.. Enum.GetNames<T>().Select(JsonNamingPolicy.KebabCaseLower.ConvertName)];

    public static string Of(T value) => Texts[Values.IndexOf(value)];

    public static T? Parse(string text) => Texts.IndexOf(text) is >= 0 and var i ? Values[i] : null;
}
