using Akka.Actor;

namespace Gossip.Actors.Network.Remoting;

/// <summary>Finds the settings of an actor system with which a node cannot work.</summary>
internal static class SystemRequirements
{
    public const string EnabledTransports = "akka.remote.enabled-transports";

    private const string Adapters = RemoteTransport.ConfigPath + ".applied-adapters";

    private static readonly string[] SerializationChecks =
        ["akka.actor.serialize-messages", "akka.actor.serialize-creators"];

    /// <summary>
    /// Returns the first problem as the rest of a sentence whose subject is the system, or null.
    /// </summary>
    public static string? ProblemOf(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        if (!config.HasPath($"{RemoteTransport.ConfigPath}.transport-class"))
        {
            return "was started without GossipSetup.Config. Add it as a fallback of your own "
                + "configuration.";
        }

        if (config.GetStringList(Adapters).Count > 0)
        {
            return $"sets {Adapters}. Gossip's transport does not support adapters. Remove that "
                + "setting.";
        }

        if (system.Provider.GetExternalAddressFor(RemoteAddress.Any) is null)
        {
            return "has not loaded Gossip's transport. Check that akka.actor.provider is not "
                + $"local. If you set {EnabledTransports} yourself, include "
                + $"\"{RemoteTransport.ConfigPath}\" in the list.";
        }

        return Array.Find(SerializationChecks, setting => config.GetBoolean(setting)) is { } check
            ? $"has {check} turned on. The actors of a node pass objects to each other that cannot "
                + "be serialized. Turn that setting off."
            : null;
    }
}
