using System.Globalization;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// What is stored with a command id about the command. Events of release 50a6274 have the default
/// mark, and that release ignores marks.
/// </summary>
/// <param name="Content">Hash of the command; 0 if it is unknown.</param>
/// <param name="RepliesWithState">Whether its reply was the state, which any node can repeat.
/// </param>
/// <param name="CountsOnce">Whether it is skipped if another node stored the same events.</param>
internal readonly record struct CommandMark(ulong Content, bool RepliesWithState, bool CountsOnce)
{
    /// <summary>Whether the events may differ; see <see cref="CommandEvents.LooseHashOf"/>.
    /// </summary>
    public bool IgnoresTimes { get; init; }

    /// <summary>Unknown words are ignored, so that a later version can add some.</summary>
    public static CommandMark Parse(string? text) => text?.Split(' ') is [var hash, .. var words]
        && ulong.TryParse(
            hash, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var content)
            ? new(content, words.Contains("state"), words.Contains("once"))
            {
                IgnoresTimes = words.Contains("loose"),
            }
            : default;

    /// <summary>Whether two hashes are known to be of different commands.</summary>
    public static bool Differ(ulong one, ulong other) => one != 0 && other != 0 && one != other;

    /// <summary>Returns null for the default mark.</summary>
    public string? ToText() => this == default
        ? null
        : $"{Content:x}{(RepliesWithState ? " state" : "")}{(CountsOnce ? " once" : "")}"
            + (IgnoresTimes ? " loose" : "");
}
