namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Builds this node's hello, and checks a peer's: the right version, network and key, and not this
/// node itself.
/// </summary>
internal static class Handshake
{
    public const string UpgradeAdvice =
        "Upgrade the older node. To upgrade a cluster, stop all its nodes, or first upgrade them "
        + "to 0.6.0 one at a time.";

    public static GossipMessage.Hello Own(
        LocalNode self, Nonce nonce, GossipOptions options) => new(
        ProtocolLimits.ProtocolVersion, self.Network, self.Did, self.Instance, nonce,
        self.ListenAddress, options.Sizes.FrameBytesMax)
        {
            Level = ProtocolLimits.Level,
            TakesCompressed = options.Compression != Compression.Off,
            ExchangesPeers = options.Discovery.Exchange,
            Region = self.Region,
            HasGroups = true,
            Name = options.NodeName,
            HasNoDisk = self.HasNoDisk,
            JoinsMemberTopics = options.JoinsMemberTopics,
        };

    public static string NetworkMismatch(string theirs, string own) =>
        $"network '{theirs}', here '{own}'";

    public static (RefusalCode Refusal, GoodbyeCode Code, string Reason)? ObjectionTo(
        GossipMessage.Hello hello, Did proven, LocalNode self) => hello switch
        {
            { Version: not ProtocolLimits.ProtocolVersion } => (
                RefusalCode.VersionWrong, GoodbyeCode.WrongVersion,
                $"a node with protocol version {ProtocolLimits.ProtocolVersion} cannot accept "
                + $"version {hello.Version}; upgrade the older node"),
            { From: var from } when !from.Equals(proven) => (
                RefusalCode.IdentityWrong, GoodbyeCode.WrongIdentity,
                "the node key in the hello differs from the one that authenticated the connection"),
            { Network: var network } when network != self.Network => (
                RefusalCode.NetworkWrong, GoodbyeCode.WrongNetwork,
                NetworkMismatch(network, self.Network)),
            { IsOutdated: true } => (
                RefusalCode.VersionWrong, GoodbyeCode.WrongVersion,
                $"Gossip 0.5.0 and earlier cannot replicate with 0.7.0 and later. {UpgradeAdvice}"),
            { From: var from, Instance: var instance }
                when from.Equals(self.Did) && instance == self.Instance => (
                RefusalCode.SelfDialed, GoodbyeCode.SelfDial, "this node connected to itself"),
            _ => null,
        };
}
