namespace Gossip.Tests.Releases;

/// <summary>
/// Compares the names that the build offers with those that the manual of the last release shows.
/// The README in tests/Releases/ReleasePrograms explains the lists, and how to break something on
/// purpose.
/// </summary>
internal static class ShownNames
{
    public const string Folder = "tests/Releases/ReleasePrograms";

    /// <summary>Rewrites the list instead if <see cref="ReleaseLists.RecordVariable"/> is set.
    /// </summary>
    public static void AssertNoneIsMissing(string list, IEnumerable<string> current)
    {
        var path = Path.Combine(SourceTree.Root, Folder, "Shown", $"{list}.txt");
        if (Environment.GetEnvironmentVariable(ReleaseLists.RecordVariable) is { Length: > 0 })
        {
            File.WriteAllLines(path, current.Distinct().Order(StringComparer.Ordinal));
            return;
        }

        var excused = DeliberateBreaks.OfRepository.ItemsOf(list);
        if (FindFaults(File.ReadAllLines(path), current, excused) is [_, ..] faults)
        {
            throw new InvalidOperationException(
                $"The list '{list}' does not match. See {Folder}/README.md.\n"
                + string.Join('\n', faults));
        }
    }

    public static string[] FindFaults(
        IEnumerable<string> shown, IEnumerable<string> current, IEnumerable<string> excused)
    {
        var missing = shown.Except(current).ToList();
        return
        [
            .. missing.Except(excused).Select(item => $"The manual shows a missing name: {item}"),
            .. excused.Except(missing).Select(item => $"A break excuses nothing: {item}"),
        ];
    }
}
