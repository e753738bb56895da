using System.Text.RegularExpressions;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Lists the names of server-sent events. The dashboard's stream is excluded, because it is
/// documented as private to the page.
/// </summary>
internal static partial class EventSurface
{
    private static IEnumerable<string> Sources =>
        HostSources.Api.Where(file => !file.Contains("/Dashboard/", StringComparison.Ordinal));

    public static IEnumerable<string> List() =>
    [
        .. HostSources.Find(NodeEventName(), Sources).Select(name => $"node event {name}"),
        .. HostSources.Find(StreamEventName(), Sources).Select(name => $"stream event {name}"),
    ];

    [GeneratedRegex("""\b(?:new|Shape)\(\s*"(?<name>[a-z-]+)",\s*time\b""")]
    private static partial Regex NodeEventName();

    /// <summary>Matches a name after <c>event:</c>, or two that a condition selects.</summary>
    [GeneratedRegex("""
        event:\ (?<name>[a-z-]+)\\n
        | (?:event:\ |Append\().*\?\ "(?<name>[a-z-]+)"\ :\ "(?<name>[a-z-]+)"
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex StreamEventName();
}
