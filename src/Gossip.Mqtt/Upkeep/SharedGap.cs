using System.Text;

namespace Gossip.Mqtt.Upkeep;

/// <summary>The messages that a group skipped when its shared subscription began again.</summary>
/// <param name="From">A cursor after the messages that the group had finished.</param>
/// <param name="To">The cursor at which it began again.</param>
/// <param name="Filter">The filter of the subscription.</param>
internal sealed record SharedGap(string From, string To, string Filter)
{
    /// <summary>The prefix of the gaps' keys in the clients topic.</summary>
    public const string KeyPrefix = "shared/";

    /// <summary>The token of the reset that took the group back, or empty.</summary>
    public string Reset { get; init; } = "";

    /// <summary>The cursor from which that reset hands out the messages.</summary>
    public string BackTo { get; init; } = "";

    /// <summary>Returns null for a value in another format.</summary>
    public static SharedGap? TryDecode(ReadOnlyMemory<byte> bytes) =>
        Encoding.UTF8.GetString(bytes.Span).Split(' ', 6)
            is ["gap", var from, var to, var reset, var backTo, var filter]
            ? new(from, to, filter) { Reset = reset, BackTo = backTo }
            : null;

    /// <summary>
    /// Returns the part of this gap that is still skipped, given the token of the group's current
    /// reset. The part from <see cref="BackTo"/> on is handed out only while the reset that took
    /// the group back is current.
    /// </summary>
    public SharedGap RestUnder(string? reset) => new(From, Reset == reset ? BackTo : To, Filter);

    /// <summary>A cursor has no spaces. No node takes these bytes for a session record.</summary>
    public ReadOnlyMemory<byte> Encode() =>
        Encoding.UTF8.GetBytes($"gap {From} {To} {Reset} {BackTo} {Filter}");
}
