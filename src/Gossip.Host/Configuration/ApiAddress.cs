using System.Globalization;
using System.Net;
using Gossip.AspNetCore.Api;

namespace Gossip.Host.Configuration;

/// <summary>Parses the address that the API listens on, and recognises loopback.</summary>
internal static class ApiAddress
{
    /// <summary>Parses <c>host:port</c>; null and a reason when it is invalid.</summary>
    public static IPEndPoint? Parse(string text, out string reason)
    {
        reason =
            $"The API address '{text}' is invalid. Use host:port, for example 127.0.0.1:7780. Port "
            + "0 selects a free port.";
        var colon = text.LastIndexOf(':');
        if (colon < 1 || !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None,
            CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        var host = text[..colon];
        if (RequestOrigin.Loopback(host) is { } own)
        {
            return new(own, port);
        }

        if (IPAddress.TryParse(host, out var address))
        {
            return new(address, port);
        }

        reason =
            $"The API address '{text}' is invalid, because '{host}' is neither localhost nor an IP "
            + "address of this machine. To listen on all addresses, use 0.0.0.0 or [::].";
        return null;
    }

    public static bool IsLoopback(IPEndPoint address) => IPAddress.IsLoopback(address.Address);
}
