using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Transport;

namespace Gossip.TestKit.Cluster;

/// <summary>Moves the node of one host to a <see cref="HostNetwork"/>.</summary>
/// <param name="network">The network of the test.</param>
/// <param name="number">Distinguishes the host from all others in that network.</param>
/// <param name="started">Completes when the host has started the node and its consumers.</param>
internal sealed class TestHost(HostNetwork network, int number, Task<GossipNode> started)
    : INodeAdjustment
{
    private string? _application;

    /// <summary>Null unless the start has succeeded.</summary>
    public GossipNode? Node => started.IsCompletedSuccessfully ? started.Result : null;

    public bool HasStopped =>
        started.IsCompleted && Node?.Stopping.IsCancellationRequested != false;

    public string Label => $"Host {number}{(_application is null ? "" : $" ({_application})")}";

    /// <summary>No socket has this address. On loopback, peers are members without a secret.
    /// </summary>
    private string Address => $"127.0.0.1:{number}";

    public (GossipOptions Options, GossipDependencies Parts) Apply(
        GossipOptions options, GossipDependencies parts)
    {
        _application = options.ApplicationName ?? parts.HostName;
        var earlier = network.Running.TakeWhile(host => host != this);
        var isolated = TestNetwork.ForMemory(options) with
        {
            SharedDatabase = null,
            Database = null,
            ActorDatabase = null,
            DataDirectory = null,
            AllowInMemory = true,
            KeyPassphraseFile = null,
            AdmitInvited = null,
            Members = [],
            MemberSecret = null,
            MemberSecretFile = null,
            Transport = TransportKind.Tcp,
            Listen = Address,
            Advertise = null,
            Bootstrap = [.. earlier.Select(host => host.Address)],
        };
        var inMemory = parts with
        {
            SharedDatabase = null,
            Store = null,
            Signer = null,
            Transport = null,
            PeerSources = [],
            CreateTransport = (chosen, signer, times, time) => new MemoryTransport(
                network.Memory, Address, signer.Self, times, chosen.Sizes, time),
            IsFirstInGroup = network.AddWorker,
        };
        return (isolated, inMemory);
    }
}
