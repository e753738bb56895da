using System.Net;

namespace Gossip.Actors.Api.Packages;

/// <summary>Tells the node's own user and root from the other users of its machine.</summary>
internal static class NodeUser
{
    /// <inheritdoc cref="LoopbackUsers.IsTrusted"/>
    public static bool HasConnected(IPEndPoint local, IPEndPoint remote) =>
        LoopbackUsers.IsTrusted(local, remote);
}
