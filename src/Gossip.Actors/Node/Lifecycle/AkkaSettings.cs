namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Finds the settings of a node's own actor system that were written for Akka.Remote's default
/// transport, which that system does not load unless it is told to.
/// </summary>
internal static class AkkaSettings
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Seeds = "akka.cluster.seed-nodes";

    /// <param name="akka">HOCON with akka { … }; may be empty.</param>
    /// <exception cref="GossipException">options-invalid: the HOCON cannot be read.</exception>
    public static IEnumerable<string> RefusalsOf(string akka)
    {
        if (akka.Length == 0)
        {
            yield break;
        }

        var config = NodeSystem.Parse(akka);
        var others = config.GetStringList(SystemRequirements.EnabledTransports, [])
            .Where(transport => transport != RemoteTransport.ConfigPath).ToArray();

        // Akka.Cluster would repeat its attempts, and log each failure, without a pause.
        if (config.GetStringList(Seeds, []).FirstOrDefault(LacksTransport) is { } seed)
        {
            yield return $"{Seeds}: this node has no transport for '{seed}'. Remove the setting, "
                + "and list the other nodes in gossip.bootstrap, as in [\"HOST:7700\"]";
        }

        // Whoever sets this expects a certificate to decide who can connect.
        if (!others.Contains(Tcp)
            && (config.HasPath($"{Tcp}.ssl") || config.HasPath($"{Tcp}.enable-ssl")))
        {
            yield return $"{Tcp}: ssl and enable-ssl would have no effect, because the node does "
                + "not use this transport. Remove them. Nodes always use TLS, and "
                + "gossip.member-secret-file decides who can connect";
        }

        // The protocol of a custom transport is not known before it is loaded.
        bool LacksTransport(string address) =>
            !address.StartsWith($"akka.{RemoteAddress.Scheme}://", StringComparison.Ordinal)
            && (others is [] || (others is [Tcp]
                && !address.Contains(".tcp://", StringComparison.Ordinal)));
    }
}
