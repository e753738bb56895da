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

    /// <summary>Returns null for a value in another format.</summary>
    public static SharedGap? TryDecode(ReadOnlyMemory<byte> bytes) =>
        Encoding.UTF8.GetString(bytes.Span).Split(' ', 4) is ["gap", var from, var to, var filter]
            ? new(from, to, filter)
            : null;

    /// <summary>A cursor has no spaces. No node takes these bytes for a session record.</summary>
    public ReadOnlyMemory<byte> Encode() => Encoding.UTF8.GetBytes($"gap {From} {To} {Filter}");
}
