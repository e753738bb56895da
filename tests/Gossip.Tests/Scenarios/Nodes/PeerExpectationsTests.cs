using Gossip.Actors;
using Gossip.Actors.Discovery;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>Checks in which situations a node has, expects or can have peers.</summary>
[Slow]
public sealed class PeerExpectationsTests : IDisposable
{
    /// <summary>The columns of the table.</summary>
    private static readonly (char Letter, Func<PeerExpectations, bool> Ask)[] Questions =
    [
        ('S', peers => peers.IsStandalone),
        ('B', peers => peers.HasBootstrap),
        ('D', peers => peers.DiscoversPeers),
        ('K', peers => peers.KnowsOrSeeksPeers),
        ('H', peers => peers.NeedsEvacuation),
        ('E', peers => peers.ExpectsPeers),
        ('M', peers => peers.CanHaveMembers),
        ('O', peers => peers.CanHaveOlderMembers),
        ('A', peers => peers.AwaitsMembers),
        ('L', peers => peers.LacksMemberSettings),
        ('P', peers => peers.CanSharePublicTopics),
        ('W', peers => peers.ExpectsClockWitness),
        ('F', peers => peers.MayConnect(isFirstStart: true)),
        ('C', peers => peers.MayConnect(isFirstStart: false)),
        ('R', peers => peers.ExpectsOwnEntries(isRestored: true, isInDoubt: false)),
        ('I', peers => peers.ExpectsOwnEntries(isRestored: false, isInDoubt: true)),
    ];

    private static readonly GossipOptions Lone = new()
    {
        AllowInMemory = true,
        Listen = null,
        MembersOnly = false,
        Topics = [Cluster.Topic],
        Cluster = false,
        Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
    };

    private static readonly GossipOptions Listening = Lone with { Listen = "node:1" };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly MemoryNetwork _network = new();
    private readonly P256Signer _key = P256Signer.Generate();
    private readonly P256Signer _peerKey = P256Signer.Generate();

    private string Secret => Path.Combine(_directory.FullName, "secret");

    /// <summary>A letter means that the answer to its question is yes, and a dash no.</summary>
    [Theory]
    [InlineData("S---------P-----", "lone")]
    [InlineData("----------P-F-R-", "listening")]
    [InlineData("------MOA-P-F-R-", "listening on loopback")]
    [InlineData("------MOA-P-F-R-", "first start of a seed")]
    [InlineData("-B-KHEMOA-PWFCRI", "first start with a seed")]
    [InlineData("-B-KHE---LP-FCRI", "first start without a secret")]
    [InlineData("------M---P-F-R-", "new secret")]
    [InlineData("-----EMOA-P-FCR-", "new secret and a listed member")]
    [InlineData("------MOA-P-F-R-", "only itself as a member")]
    [InlineData("------MOA-P-F-R-", "restart after no peer")]
    [InlineData("----HEMOA-PWFCR-", "restart after a member")]
    [InlineData("-----E---LP-FCR-", "restart after a stranger")]
    [InlineData("------------F-R-", "hub")]
    [InlineData("------MOA-P-F-R-", "hub with a secret")]
    [InlineData("-B-KHE-----WFCRI", "site")]
    [InlineData("--DKHEMOA-PWFCR-", "discovery")]
    [InlineData("--DKHE---LP-----", "discovery without a port or a secret")]
    [InlineData("---KHE---LP-FCR-", "discovered address")]
    public async Task The_answers_depend_on_the_situation(string expected, string situation)
    {
        await using var node = await StartInAsync(situation);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Peers().Length >= node.Options.Bootstrap.Count),
            () => "the bootstrap address is not listed");

        var peers = node.PeerExpectations;

        Assert.Equal(expected, string.Concat(Questions.Select(q => q.Ask(peers) ? q.Letter : '-')));
        Assert.False(peers.ExpectsOwnEntries(isRestored: false, isInDoubt: false));
    }

    public void Dispose()
    {
        _key.Dispose();
        _peerKey.Dispose();
        _directory.Delete(recursive: true);
    }

    private Task<GossipNode> StartInAsync(string situation) => situation switch
    {
        "lone" => StartAsync(Lone),
        "listening" => StartAsync(Listening),
        "listening on loopback" => StartAsync(Lone with { Listen = "127.0.0.1:1" }),
        "first start of a seed" => StartAsync(WithSecret(Listening)),
        "first start with a seed" =>
            StartAsync(WithSecret(Listening) with { Bootstrap = ["peer:1"] }),
        "first start without a secret" => StartAsync(Listening with { Bootstrap = ["peer:1"] }),
        "new secret" => StartAsync(Listening with { MemberSecretFile = Secret }),
        "new secret and a listed member" =>
            StartAsync(Listening with { MemberSecretFile = Secret, Members = [_peerKey.Self] }),
        "only itself as a member" => StartAsync(Listening with { Members = [_key.Self] }),
        "restart after no peer" => RestartAsync(WithSecret(Listening), _ => Task.CompletedTask),
        "restart after a member" => RestartAsync(WithSecret(Listening), MeetPeerAsync),
        "restart after a stranger" => RestartAsync(Listening, MeetPeerAsync),
        "hub" => StartAsync(Listening with { Preset = GossipPreset.Hub }),
        "hub with a secret" => StartAsync(WithSecret(Listening) with { Preset = GossipPreset.Hub }),
        "site" => StartAsync(Lone with
        {
            Preset = GossipPreset.Site,
            Bootstrap = ["peer:1"],
            JoinOffersFrom = [_peerKey.Self],
        }),
        "discovery" => StartAsync(WithSecret(Listening), new EmptySource()),
        "discovery without a port or a secret" => StartAsync(Lone, new EmptySource()),
        "discovered address" => StartAndDiscoverAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(situation)),
    };

    private GossipOptions WithSecret(GossipOptions options)
    {
        MemberSecret.CreateIfMissing(Secret);
        return options with { MemberSecretFile = Secret };
    }

    private async Task<GossipNode> StartAndDiscoverAsync()
    {
        var node = await StartAsync(Listening);
        node.Discover("peer:1");
        return node;
    }

    private async Task<GossipNode> RestartAsync(
        GossipOptions options, Func<GossipNode, Task> firstRun)
    {
        await using (var node = await StartAsync(options))
        {
            await firstRun(node);
        }

        return await StartAsync(options);
    }

    /// <summary>The peer does not listen, so the node has no address to dial later.</summary>
    private async Task MeetPeerAsync(GossipNode node)
    {
        var options = node.Options with { Listen = null, Bootstrap = [node.Address!] };
        await using var peer = await StartAsync("peer", _peerKey, options, []);
        await Cluster.CompareAsync(node, peers: 1);
        await Cluster.UntilAsync(
            async () => !options.HasMembers
                || (await node.StoreFeatures.MessageIds!.ReadMembersAsync(default))
                    .Any(member => member.Key == peer.Did && member.Value > 0),
            () => "the member is not stored");
    }

    private Task<GossipNode> StartAsync(GossipOptions options, params IPeerSource[] sources) =>
        StartAsync("node", _key, options, sources);

    private Task<GossipNode> StartAsync(
        string name, P256Signer key, GossipOptions options, IPeerSource[] sources)
    {
        var parts = new GossipDependencies
        {
            Signer = key,
            IsSecretNew = MemberSecret.CreateIfMissing(options.MemberSecretFile),
            PeerSources = [.. sources],
            Transport = new MemoryTransport(
                _network, name, key.Self, options.Times, options.Sizes, TimeProvider.System),
        };
        return GossipNode.StartAsync(
            options with { DataDirectory = Path.Combine(_directory.FullName, name) }, parts,
            NullLoggerFactory.Instance, TimeProvider.System);
    }

    private sealed class EmptySource : IPeerSource
    {
        public Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop) =>
            Task.CompletedTask;
    }
}
