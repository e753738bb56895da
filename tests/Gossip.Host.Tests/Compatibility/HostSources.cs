using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Searches the program's source code for names that exist only as string literals, so that no
/// object can list them. If such a name is written in a new way, extend the pattern that finds it.
/// </summary>
internal static class HostSources
{
    /// <summary>Returns what the pattern's group <c>name</c> captures below a folder.</summary>
    public static IEnumerable<string> Find(Regex pattern, string folder = "") =>
        from file in SourceTree.CSharp
        where file.StartsWith($"src/Gossip.Host/{folder}", StringComparison.Ordinal)
        from match in pattern.Matches(SourceTree.Read(file))
        from capture in match.Groups["name"].Captures
        select capture.Value;
}
