using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Gossip.Tests.Protocol;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Checks how a node treats the hellos that were recorded from old releases.</summary>
[Slow]
public sealed class VersionRefusalTests : IAsyncLifetime, IDisposable
{
    private const string Advice =
        "Upgrade the older node. To upgrade a cluster, stop all its nodes, or first upgrade them "
        + "to 0.6.0 one at a time.";

    private readonly CapturedLog _log = new();
    private readonly RecordedPeer _peer = new();
    private readonly Cluster _cluster;

    public VersionRefusalTests() => _cluster = new(onDisk: false) { Logs = _log };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _peer.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task A_member_of_0_5_0_is_refused_and_is_a_problem_until_it_is_upgraded()
    {
        var node = await StartAsync(options => options with { Members = [_peer.Did] });
        for (var attempt = 0; attempt < 5; attempt++)
        {
            await DialAndExpectRefusalAsync(node);
        }

        await ExpectProblemAsync(node);
        Assert.Equal(5, node.Status().Counters["refused.version-wrong"]);

        await using var upgraded = await HostilePeer.MeetAsync(
            node.Address!, _peer.Keys, hello => hello with { Level = ProtocolLimits.Level });
        await UntilAsync(() => FindProblem(node) is null, "the problem has not ended");
        Assert.Empty(node.Status().PeerWarnings);
    }

    [Fact]
    public async Task A_node_of_0_5_0_at_a_bootstrap_address_is_refused_and_is_a_problem()
    {
        await using var listener = await _peer.Transport.ListenAsync("127.0.0.1:0", default);
        var node = await StartAsync(options => options with { Bootstrap = [listener.Address] });

        await using var session = await RawSession.AcceptAsync(listener, _peer.Keys, default);
        Assert.NotNull(await session.ReceiveAsync(default));
        ExpectRefusal(await _peer.ReplayAsync(session));

        await ExpectProblemAsync(node);
    }

    [Fact]
    public async Task A_stranger_of_0_5_0_is_refused_and_listed_but_is_no_problem()
    {
        var node = await StartAsync(options => options);

        await DialAndExpectRefusalAsync(node);

        await UntilAsync(() => !node.Status().PeerWarnings.IsEmpty, "no peer is listed");
        Assert.Contains(Advice, node.Status().PeerWarnings[0], StringComparison.Ordinal);
        Assert.Null(FindProblem(node));
    }

    [Fact]
    public async Task A_node_of_228347b_is_disconnected_after_the_greeting_without_a_penalty()
    {
        var node = await StartAsync(options => options);
        await using var connection = await _peer.Transport.DialAsync(node.Address!, default);

        await connection.SendAsync([RecordedPeer.Read("228347b-hello.hex")], default);

        Assert.NotNull(await connection.ReceiveAsync(default));
        Assert.Null(await connection.ReceiveAsync(default));
        Assert.Empty(node.Peers());
    }

    private static NodeProblem? FindProblem(GossipNode node) =>
        node.Status().Problems.SingleOrDefault(problem => problem.Code == "peer-outdated");

    private static Task UntilAsync(Func<bool> condition, string failure) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), () => failure);

    /// <summary>A hello before the goodbye would make the old node dial again at once.</summary>
    private static void ExpectRefusal(List<GossipMessage> heard)
    {
        var goodbye = Assert.IsType<GossipMessage.Goodbye>(Assert.Single(heard));
        Assert.Equal(GoodbyeCode.WrongVersion, goodbye.Code);
        Assert.EndsWith(Advice, goodbye.Reason, StringComparison.Ordinal);
    }

    /// <summary>A node that lists members does not take every peer on this machine for one.
    /// </summary>
    private Task<GossipNode> StartAsync(Func<GossipOptions, GossipOptions> change) =>
        _cluster.StartAsync("node", options =>
            change(options with { Times = RigDefaults.Times, Members = [Some.Author(1)] }));

    private async Task DialAndExpectRefusalAsync(GossipNode node)
    {
        await using var session =
            await RawSession.OpenAsync(_peer.Transport, _peer.Keys, node.Address!, default);
        ExpectRefusal(await _peer.ReplayAsync(session));
    }

    private async Task ExpectProblemAsync(GossipNode node)
    {
        await UntilAsync(
            () => FindProblem(node) is not null && _log.LinesWith("Warning: The node ").Length > 0,
            "no problem is reported and logged");
        var problem = FindProblem(node)!;
        Assert.Equal(($"{_peer.Did}", Advice), (problem.Subject, problem.Remedy));
        Assert.Single(_log.LinesWith("runs Gossip 0.5.0 or earlier"));
        Assert.All(node.Peers(), listed => Assert.Equal(PeerReputation.Unknown, listed.Reputation));
    }
}
