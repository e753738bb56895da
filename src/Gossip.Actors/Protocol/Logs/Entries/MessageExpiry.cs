using System.Globalization;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>
/// Reads and writes the time at which a message expires. Only readers look at it, so it never
/// affects what a node accepts or replicates.
/// </summary>
internal static class MessageExpiry
{
    /// <summary>Holds the time in Unix milliseconds, by the publisher's clock.</summary>
    public const string Header = "gossip-expires";

    /// <summary>Returns null if the header is missing or is not a time.</summary>
    public static DateTimeOffset? Of(Payload payload) => Parse(payload.HeaderOf(Header));

    public static DateTimeOffset? Parse(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
        && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
            : null;

    /// <summary>Returns a message whose expiry, if it has one, is later by some milliseconds.
    /// </summary>
    public static Payload Postpone(Payload payload, long milliseconds)
    {
        if (milliseconds == 0 || Of(payload) is not { } expiry)
        {
            return payload;
        }

        var moved = expiry.ToUnixTimeMilliseconds() + milliseconds;
        var others = payload.Headers.RemoveAll(header => header.Key == Header);
        var text = Math.Min(moved, ProtocolLimits.TimeMax).ToString(CultureInfo.InvariantCulture);
        return payload with { Headers = others.Add(new(Header, text)) };
    }

    public static string Format(DateTimeOffset time) =>
        time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
}
