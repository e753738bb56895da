using System.Globalization;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>The addresses of instances on tunnels through the database. They are never resolved.
/// </summary>
internal static class TunnelAddress
{
    /// <summary>An address needs a port, which means nothing here.</summary>
    private const string Suffix = ".database:1";

    public static string Of(long instance) =>
        string.Create(CultureInfo.InvariantCulture, $"{instance:x16}{Suffix}");

    /// <summary>Returns the instance, or null for any other address.</summary>
    public static long? TryParse(string address) =>
        address.EndsWith(Suffix, StringComparison.Ordinal) && long.TryParse(
            address[..^Suffix.Length], NumberStyles.AllowHexSpecifier, null, out var instance)
            ? instance
            : null;
}
