using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// Hashes the events of a command, to recognize it if two nodes have stored it. All nodes must
/// compute the same states, so these functions must never change.
/// </summary>
internal static partial class CommandEvents
{
    /// <summary>Returns 0 if the writer did not ask for the comparison.</summary>
    public static UInt128 ExactHashOf(CommandMark mark, ReadOnlySpan<byte> events) =>
        mark.CountsOnce ? Hash.Of("gossip/command-events/1", events).Prefix : 0;

    /// <summary>
    /// Leaves out what each node generates: times, GUIDs and numbers of ten digits or more, which
    /// are often times too. The hash of the command takes their place, so that two commands that
    /// differ in such a value both count. Returns 0 if the writer did not ask for the comparison.
    /// </summary>
    public static UInt128 LooseHashOf(CommandMark mark, ReadOnlySpan<byte> events)
    {
        if (!mark.IgnoresTimes || mark.Content == 0)
        {
            return 0;
        }

        var text = $"{mark.Content} {Generated().Replace(Encoding.UTF8.GetString(events), "\0")}";
        return Hash.Of("gossip/command-events/2", Encoding.UTF8.GetBytes(text)).Prefix;
    }

    [GeneratedRegex(
        "[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+(Z|[+-][0-9]{2}:[0-9]{2})?"
        + "|[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}|[0-9]{10,}")]
    private static partial Regex Generated();
}
