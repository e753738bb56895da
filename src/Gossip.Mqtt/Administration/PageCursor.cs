using System.Globalization;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Administration;

/// <summary>Says where a list of clients continues.</summary>
/// <param name="Total">The count of the first page. Counting again would visit all clients.</param>
/// <param name="Last">The last client of the previous page, or null for the first page.</param>
internal sealed record PageCursor(int Total, ClientKey? Last)
{
    /// <summary>Reverses <see cref="ToString"/>, and returns null for any other text.</summary>
    public static PageCursor? TryParse(string text) =>
        text.Split(':') is [var count, { Length: > 0 } key]
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var total)
            ? new(total, ClientKey.Parse(key))
            : null;

    public override string ToString() => $"{Total}:{Last}";
}
