using System.Net;
using Gossip.Actors;

namespace Gossip.Host.Node;

/// <summary>Decides whether a process looks for peers on the LAN, where its settings do not say.
/// </summary>
internal static class LanDiscovery
{
    /// <summary>
    /// Looks for them where the node can be dialled from other machines, and its network has a name
    /// of its own: nodes that somebody just tries out do not find each other by accident. Open
    /// installations with the same name would merge, so they must ask for it. Instances with a
    /// shared database find each other there.
    /// </summary>
    public static GossipOptions Decide(GossipOptions options) =>
        options.Discovery.Multicast == MulticastMode.Auto && !options.HasSeat
            && options.MembersOnly && (options.HasMemberSecret || options.Members.Count > 0)
            && options.Network != new GossipOptions().Network
            && options.Listen is { } listen && !IsLoopback(listen)
                ? options with
                {
                    Discovery = options.Discovery with
                    {
                        Multicast = MulticastMode.On,
                        IsAutomatic = true,
                    },
                }
                : options;

    private static bool IsLoopback(string address)
    {
        var host = address[..address.LastIndexOf(':')].Trim('[', ']');
        return host == "localhost"
            || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));
    }
}
