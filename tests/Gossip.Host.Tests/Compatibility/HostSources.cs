using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Searches the program's source code for names that exist only as string literals, so that no
/// object can list them. If such a name is written in a new way, extend the pattern that finds it.
/// </summary>
internal static class HostSources
{
    /// <summary>The files of the package that serves the HTTP API.</summary>
    public static IEnumerable<string> Api => Below("src/Gossip.AspNetCore/");

    /// <summary>The files of the command and of the HTTP API.</summary>
    public static IEnumerable<string> All => Api.Concat(Below("src/Gossip.Host/"));

    /// <summary>Returns what the pattern's group <c>name</c> captures in these files.</summary>
    public static IEnumerable<string> Find(Regex pattern, IEnumerable<string> files) =>
        from file in files
        from match in pattern.Matches(SourceTree.Read(file))
        from capture in match.Groups["name"].Captures
        select capture.Value;

    private static IEnumerable<string> Below(string folder) =>
        SourceTree.CSharp.Where(file => file.StartsWith(folder, StringComparison.Ordinal));
}
