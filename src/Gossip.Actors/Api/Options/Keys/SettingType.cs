namespace Gossip.Actors.Api.Options.Keys;

/// <summary>Type of a setting: parses, checks and formats its values.</summary>
/// <param name="Expected">Allowed values, with the range: "a duration from 1 ms to 1 h".</param>
/// <param name="Parse">
/// Reads a value, or one element of a list. Throws a <see cref="FormatException"/> that says what
/// was found.
/// </param>
/// <param name="Show">Formats a value as in a file.</param>
internal sealed record SettingType(
    string Expected, Func<string, object> Parse, Func<object?, string> Show)
{
    /// <summary>Creates the list from its parsed elements; null for a single value.</summary>
    public Func<IEnumerable<object>, object>? ToList { get; init; }

    /// <summary>
    /// Reads an element that is written as an object; null if it cannot be one. A field that is not
    /// a single value is passed as null, and one that is set to null is left out.
    /// </summary>
    public Func<IEnumerable<(string Key, string? Value)>, object>? FromFields { get; init; }

    /// <summary>
    /// Explains why a value that was set in code is not allowed; returns null if it is allowed.
    /// </summary>
    public Func<object?, string?> Refusal { get; init; } = _ => null;

    /// <summary>The range of a number or a size, or of a duration in ticks.</summary>
    public (long Min, long Max)? Bounds { get; init; }

    /// <summary>Explains why a valid text is probably a mistake; returns null if it is not.
    /// </summary>
    public Func<string, string?> Warning { get; init; } = _ => null;

    /// <summary>Whether the value is a duration, for which sources differ in the default unit.
    /// </summary>
    public bool IsDuration { get; init; }

    /// <summary>Whether a variable's commas separate elements.</summary>
    public bool IsList => ToList is not null;

    /// <summary>Whether a variable or a flag may say none.</summary>
    public bool IsNullable { get; init; }

    /// <summary>Splits a list that is written as one text, as in an environment variable.</summary>
    public static string[] Split(string list) => list.Split(
        ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Splits an object that is written as <c>VALUE;KEY=VALUE;…</c>.</summary>
    public static (string Key, string? Value)[] SplitFields(string text, string firstKey)
    {
        var parts = text.Split(';', StringSplitOptions.TrimEntries);
        var fields = parts.Skip(1)
            .Select(part => part.Split('=', 2, StringSplitOptions.TrimEntries))
            .Select(pair => (pair[0], pair.ElementAtOrDefault(1)));
        return [(firstKey, parts[0]), .. fields];
    }

    public bool Accepts(string text)
    {
        try
        {
            Parse(text);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    /// <summary>Limits both the texts that are parsed and the values that are set in code.
    /// </summary>
    /// <param name="min">The least value; for a duration, in ticks.</param>
    /// <param name="max">The greatest value.</param>
    /// <param name="shown">The bounds as people write them: "1 ms to 1 h".</param>
    public SettingType Within(long min, long max, string shown)
    {
        var range = (min, max) is (1, long.MaxValue) ? "above 0" : $"from {shown}";
        return this with
        {
            Expected = $"{Expected} {range}",
            Parse = text => Parse(text) is var value && Contains(value)
                ? value
                : throw new FormatException($"found {text}"),
            Refusal = value => Contains(value) ? null : $"must be {range}, not {value}",
            Bounds = (min, max),
        };

        bool Contains(object? value) =>
            (value is TimeSpan time ? time.Ticks : value as int? ?? value as long?) is { } number
            && number >= min && number <= max;
    }

    /// <summary>Allows null, too, which means what <paramref name="meaning"/> says.</summary>
    public SettingType OrNull(string meaning) => this with
    {
        Expected = $"{Expected}, or null: {meaning}",
        Show = value => value is null ? "null" : Show(value),
        IsNullable = true,
        Refusal = value => value is null ? null : Refusal(value),
    };
}
