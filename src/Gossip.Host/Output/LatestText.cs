using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Output;

/// <summary>Formats latest values for the terminal.</summary>
internal static class LatestText
{
    public static string LineOf(LatestValueShape value, Terminal terminal) =>
        $"{EscapeTabs(value.Key)}\t{Of(value, terminal)}";

    public static string EscapeTabs(string key) =>
        key.Replace("\t", @"\x09", StringComparison.Ordinal);

    public static string Of(LatestValueShape value, Terminal terminal)
    {
        if (value.Data is null)
        {
            terminal.Warn("Values that are not UTF-8 are printed in Base64; --json marks them.");
        }

        return value.Data ?? value.Base64!;
    }
}
