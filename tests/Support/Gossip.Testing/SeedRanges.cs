using System.Globalization;

namespace Gossip.Tests;

/// <summary>Reads a list of seeds, such as <c>17,40</c> or <c>1..2000</c>.</summary>
internal static class SeedRanges
{
    /// <summary>Returns the seeds in an environment variable, or else the usual ones.</summary>
    public static IEnumerable<int> Read(string variable, string usual) =>
        (Environment.GetEnvironmentVariable(variable) ?? usual)
        .Split(',').SelectMany(SeedsIn).Distinct();

    private static IEnumerable<int> SeedsIn(string range)
    {
        var ends = Array.ConvertAll(
            range.Split(".."), end => int.Parse(end, CultureInfo.InvariantCulture));
        return ends[0] <= ends[^1]
            ? Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)
            : throw new FormatException($"The range {range} has no seeds.");
    }
}
