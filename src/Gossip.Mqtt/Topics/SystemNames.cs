using System.Collections.Frozen;

namespace Gossip.Mqtt.Topics;

/// <summary>The names under $SYS, with which a server describes itself.</summary>
internal static class SystemNames
{
    private const string Prefix = "$SYS/";

    /// <summary>A bridge announces there whether it is connected.</summary>
    private const string BridgeStates = "$SYS/broker/connection/+/state";

    private static readonly FrozenSet<string> Figures = BrokerFigures.Names.ToFrozenSet();

    /// <summary>Whether a name or a filter is under $SYS.</summary>
    public static bool Includes(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether no client may publish under a name, whatever its rights are.</summary>
    public static bool IsReadOnly(string name) =>
        Includes(name) && !TopicFilter.Matches(BridgeStates, name);

    /// <summary>Whether a name has the listener's own value, and never a stored message.</summary>
    public static bool IsFigure(string name) => Includes(name) && Figures.Contains(name);
}
