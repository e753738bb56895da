using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Host.Configuration;

namespace Gossip.Host.Node;

/// <summary>
/// Creates the member secret of a cluster's first node, and requires it of every other node.
/// </summary>
internal static partial class SecretFile
{
    /// <summary>Returns whether it has created the file.</summary>
    /// <exception cref="GossipException">member-secret: the file cannot be used.</exception>
    public static bool Prepare(GossipOptions options, ILoggerFactory logs)
    {
        var isNew = FirstNode.AwaitsSecret(options)
            && MemberSecret.CreateIfMissing(options.MemberSecretFile);
        if (isNew)
        {
            Created(logs.CreateLogger("Gossip.Host.Secret"), options.MemberSecretFile);
        }

        // A refused start must leave no store, or the node could not become a first node.
        MemberSecret.Read(options.MemberSecretFile);
        return isNew;
    }

    /// <summary>Adds the error with which <see cref="Prepare"/> would refuse the start.</summary>
    public static ConfigurationResult Check(ConfigurationResult result)
    {
        var options = result.Settings.Options;
        try
        {
            MemberSecret.Read(FirstNode.AwaitsSecret(options) ? null : options.MemberSecretFile);
            return result;
        }
        catch (GossipException e)
        {
            var origin = result.Origins["gossip.member-secret-file"];
            return result with { Errors = [.. result.Errors, new(origin, e.Message)] };
        }
    }

    [LoggerMessage(484, LogLevel.Information,
        "This node starts a new cluster, and has created the member secret {path}. Give that file "
        + "to the other nodes before you start them. A hub and its sites never share a secret.")]
    private static partial void Created(ILogger logger, string? path);
}
