namespace Gossip.Actors.Api.Options.Keys;

/// <summary>The key of an option, and its allowed values.</summary>
/// <param name="Name">Dotted path below gossip, such as <c>times.round-interval</c>.</param>
/// <param name="Type">Allowed values.</param>
internal sealed record OptionKey(string Name, SettingType Type)
{
    /// <summary>The gossip command's variable for a key: GOSSIP_TIMES_ROUND_INTERVAL.</summary>
    public static string VariableOf(string name) =>
        $"GOSSIP_{name.Replace('.', '_').Replace('-', '_').ToUpperInvariant()}";
}
