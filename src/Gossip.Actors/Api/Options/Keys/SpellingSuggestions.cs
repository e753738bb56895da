namespace Gossip.Actors.Api.Options.Keys;

/// <summary>Suggests known names that are similar to an unknown one.</summary>
internal static class SpellingSuggestions
{
    // A name that needs more changes is not taken for a misspelling.
    private const int ChangesMax = 3;

    // Longer names are not compared: one of a megabyte would take an hour.
    private const int LengthMax = 200;

    /// <summary>The start of the message about a setting that does not exist.</summary>
    public static string UnknownSetting(string path) => $"Unknown setting '{path}'.";

    /// <summary>A question with the nearest name, after a space; empty without one.</summary>
    public static string DidYouMean(string name, IEnumerable<string> names) =>
        DidYouMean(Nearest(name, names));

    /// <summary>A question with the name, after a space; empty for null.</summary>
    public static string DidYouMean(string? meant) =>
        meant is null ? "" : $" Did you mean '{meant}'?";

    /// <summary>The nearest name, compared as a whole or by its last word, or null.</summary>
    public static string? Nearest(string name, IEnumerable<string> names) =>
        name.Length > LengthMax
            ? null
            : names.Select(known => (Changes: Distance(name, known), known))
                .Concat(names.Select(known =>
                    (Changes: 1 + Distance(LastWord(name), LastWord(known)), known)))
                .Where(candidate => candidate.Changes <= ChangesMax
                    && candidate.Changes < candidate.known.Length)
                .Order()
                .Select(candidate => candidate.known)
                .FirstOrDefault();

    /// <summary>
    /// Like <see cref="Nearest"/>, but first tries the ways in which options in code differ from
    /// their keys: MaxConnections is connections-max, and AllowedOrigins is origins.
    /// </summary>
    public static string? NearestSetting(string path, IEnumerable<string> paths)
    {
        var word = LastWord(path);
        var key = word.StartsWith("max", StringComparison.OrdinalIgnoreCase)
            ? $"{word["max".Length..]}-max"
            : word.Replace("allowed", "", StringComparison.OrdinalIgnoreCase);
        var meant = OptionsBinder.Normalize(path[..^word.Length] + key);
        return paths.FirstOrDefault(known => OptionsBinder.Normalize(known) == meant)
            ?? Nearest(path, paths);
    }

    /// <summary>Levenshtein: letters to insert, remove or replace.</summary>
    public static int Distance(string one, string other)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        foreach (var (i, c) in one.Index())
        {
            var diagonal = row[0];
            row[0] = i + 1;
            for (var j = 1; j <= other.Length; j++)
            {
                var replaced = diagonal + (c == other[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replaced, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[^1];
    }

    private static string LastWord(string name) => name[(name.LastIndexOf('.') + 1)..];
}
