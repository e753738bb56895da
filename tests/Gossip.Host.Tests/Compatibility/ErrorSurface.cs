using System.Text.RegularExpressions;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists the error codes of the library, the API and commands, and exit codes.</summary>
internal static partial class ErrorSurface
{
    /// <summary>ErrorCodesTests checks that the table has exactly the library's codes.</summary>
    public static IEnumerable<string> List() =>
    [
        .. ErrorCodes.Statuses.Select(code => $"{code.Key}: HTTP status {code.Value}"),
        .. ErrorCodes.Statuses.Keys,
        .. HostSources.Find(Code(), HostSources.All),
        Terminal.Unwritable,
        .. typeof(ExitCode).GetFields().Where(field => field.FieldType == typeof(int))
            .Select(field => $"exit code {field.GetValue(null)}"),
    ];

    /// <summary>
    /// Matches a code that is passed to a factory of exceptions, one that follows a status or an
    /// exit code, and two after a status that a condition selects.
    /// </summary>
    [GeneratedRegex("""
        (?:\b(?:Invalid|Missing|TooLarge|Failed)\(|(?:ExitCode\.\w+|Status(?:[45]\w+|Code)),)
            \s*"(?<name>[a-z-]+)",
        | Status[45]\w+(?:,[\s\w]+)?\s*\?\s*"(?<name>[a-z-]+)"\s*:\s*"(?<name>[a-z-]+)"
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Code();
}
