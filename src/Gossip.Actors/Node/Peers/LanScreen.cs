using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Keeps a node from dialing the nodes on its LAN that it would refuse. Two installations with one
/// network name would otherwise warn of each other forever. It admits nobody: anyone can repeat an
/// announcement, so the greeting still decides.
/// </summary>
internal sealed partial class LanScreen(
    GossipOptions options, Membership members, IGuestList guests, bool isSecretNew, ILogger logger)
    : ILanScreen
{
    /// <summary>A real proof is longer, so a tag can never serve as one.</summary>
    private const int TagBytes = 8;

    private int _hasLogged;

    public string TagOf(Did node) =>
        Convert.ToHexStringLower([.. members.Prove(new(node, []), new(node, [])).Take(TagBytes)]);

    public bool IsWanted(AnnouncedNode node)
    {
        // A node of 0.6.0 announces no key, and may be a member.
        var isWanted = !options.MembersOnly || node.Key is not { } key
            || (node.Tag.Length > 0 && node.Tag == TagOf(key))
            || options.Members.Contains(key) || guests.Invites(key);
        if (!isWanted && Interlocked.Exchange(ref _hasLogged, 1) == 0)
        {
            // Replicas that were started without a secret each take themselves for a first node.
            Ignored(logger, isSecretNew ? LogLevel.Warning : LogLevel.Information, node.Address);
        }

        return isWanted;
    }

    [LoggerMessage(
        EventId = 1485,
        Message = "This node ignores the nodes on its LAN that are not cluster members, such as "
            + "the one at {address}. If the two should form a cluster, give both the same secret.")]
    private static partial void Ignored(ILogger logger, LogLevel level, string address);
}
