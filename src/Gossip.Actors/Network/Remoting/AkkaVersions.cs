using System.Reflection;
using Akka.Actor;
using Akka.Remote;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The versions of Akka.NET that a node runs on. The transport reads the frames of Akka.Remote to
/// decide what a peer may send, so it must not run where it could misread them. The package
/// declares the same range, but NuGet only warns when an application goes above it, and counts a
/// preview of 1.6 as below 1.6.
/// </summary>
internal static class AkkaVersions
{
    public static readonly Version Oldest = new(1, 5, 73);

    public static readonly Version FirstUnsupported = new(1, 6, 0);

    /// <summary>The loaded assemblies that the transport depends on.</summary>
    public static IEnumerable<AssemblyName> Loaded =>
        [typeof(ActorSystem).Assembly.GetName(), typeof(RemoteSettings).Assembly.GetName()];

    /// <exception cref="GossipException">system-unfit: a version is outside the range.</exception>
    public static void Check(IEnumerable<AssemblyName> assemblies)
    {
        foreach (var assembly in assemblies)
        {
            if (assembly.Version < Oldest || assembly.Version >= FirstUnsupported)
            {
                throw new GossipException(
                    "system-unfit",
                    $"The application uses {assembly.Name} {assembly.Version}, but this version of "
                    + $"Gossip.Actors needs Akka.NET {Oldest} or later, below {FirstUnsupported}. "
                    + "Use a version in that range for all Akka packages, or a version of "
                    + "Gossip.Actors that supports yours.");
            }
        }
    }
}
