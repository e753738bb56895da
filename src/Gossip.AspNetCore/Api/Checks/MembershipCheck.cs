using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Lifecycle;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Checks who can connect to the node, and its member secret. It creates no file.
/// </summary>
internal static class MembershipCheck
{
    private const string Name = "access";

    public static IEnumerable<Finding> Run(GossipOptions options) =>
    [
        new(Name, FindingLevel.Ok, options.MembersOnly
            ? $"Only cluster members{(options.AdmitsGuests ? " and invited nodes" : "")} can "
                + "connect."
            : "The network is open, because members-only is off."),
        .. options.MemberSecretFile is { } path
            ? [CheckSecret(path, options)]
            : Array.Empty<Finding>(),
    ];

    /// <summary>Returns null if there is no usable secret, which <see cref="Run"/> reports.
    /// </summary>
    public static byte[]? Secret(GossipOptions options)
    {
        try
        {
            return MemberSecret.Of(options);
        }
        catch (GossipException)
        {
            return null;
        }
    }

    private static Finding CheckSecret(string path, GossipOptions options)
    {
        const string Check = "member secret";
        if (FirstNode.AwaitsSecret(options))
        {
            return new(Check, FindingLevel.Ok,
                $"{path} does not exist. The gossip command creates it, and starts a new cluster.");
        }

        try
        {
            MemberSecret.Read(path);
            return new(Check, FindingLevel.Ok, $"{path} contains a valid secret.");
        }
        catch (GossipException e)
        {
            return new(Check, FindingLevel.Failure, e.Message);
        }
    }
}
