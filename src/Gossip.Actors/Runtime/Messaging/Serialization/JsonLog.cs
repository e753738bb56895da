using Microsoft.Extensions.Logging;

namespace Gossip.Actors;

/// <summary>The log messages about members that are not read from JSON.</summary>
internal static partial class JsonLog
{
    [LoggerMessage(210, LogLevel.Warning,
        "These parts of {type} are written as JSON, but cannot be read back: {members}. Give a "
        + "member a setter, mark a constructor with [JsonConstructor], list the derived types of "
        + "an abstract type in [JsonDerivedType], or mark a member with [JsonIgnore] if it is not "
        + "needed.")]
    public static partial void MembersNotReadBack(this ILogger logger, string type, string members);

    [LoggerMessage(211, LogLevel.Warning,
        "A {type} was read incompletely, because the JSON of a member without a public setter does "
        + "not fit. This is logged once for each type. {reason}")]
    public static partial void ReadWithoutReadOnlyMembers(
        this ILogger logger, string type, string reason);
}
