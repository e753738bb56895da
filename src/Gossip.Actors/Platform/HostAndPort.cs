using System.Globalization;
using System.Net;

namespace Gossip.Actors.Platform;

/// <summary>Address in the form "host:port". IPv6 hosts are in brackets.</summary>
internal readonly record struct HostAndPort(string Host, int Port)
{
    /// <summary>Longest name of a host: RFC 1035, without the last dot.</summary>
    private const int HostCharactersMax = 253;

    /// <summary>Whether only this machine can connect there.</summary>
    public bool IsOnLoopback => Host == "localhost"
        || (IPAddress.TryParse(Host, out var ip) && IPAddress.IsLoopback(ip));

    /// <summary>Parses an address; null when the text is none.</summary>
    public static HostAndPort? TryParse(string text)
    {
        var colon = text.LastIndexOf(':');
        return HostIn(text[..Math.Max(colon, 0)]) is { Length: <= HostCharactersMax } host
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && ushort.TryParse(
                text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture,
                out var port)
            ? new(host, port)
            : null;
    }

    /// <summary>Removes the brackets of a host; null when one of them is missing.</summary>
    private static string? HostIn(string text) =>
        (text is ['[', .. var inner, ']'] ? inner : text) is var host
            && !host.AsSpan().ContainsAny('[', ']') ? host : null;

    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
