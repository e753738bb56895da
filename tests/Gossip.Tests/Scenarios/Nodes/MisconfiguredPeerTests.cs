using Gossip.Actors;
using Gossip.Actors.Api.Options;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Diagnosis;

namespace Gossip.Tests.Nodes;

/// <summary>What the log, the status and a diagnosis say about settings that do not fit.</summary>
[Row("G18")]
[Slow]
public sealed class MisconfiguredPeerTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly LoggedWarnings _log = new();
    private readonly Cluster _cluster;

    public MisconfiguredPeerTests() => _cluster = new(new MemoryNetwork(), onDisk: false)
    {
        Logs = _log,
        Time = name => name == "late"
            ? new ShiftedClock { Shift = TimeSpan.FromDays(-400) }
            : TimeProvider.System,
    };

    private string Secret => _cluster.DirectoryOf("secret");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    [Theory]
    [InlineData(true, null, "P6", "different member secret")]
    [InlineData(false, null, "P6", "different member secret")]
    [InlineData(true, "other", "P5", "another network name")]
    public async Task Both_nodes_name_the_cause(
        bool membersOnly, string? network, string code, string words)
    {
        GossipOptions Closed(GossipOptions options) => options with
        {
            MemberSecretFile = Secret,
            MembersOnly = membersOnly,
            DefaultTopicScope = TopicScope.Cluster,
        };
        var healthy = await _cluster.StartAsync("healthy", Closed);
        var entry = $"{(await Cluster.PublishAsync(healthy, "for members"))[0].Entry}";
        var broken = await _cluster.StartAsync(
            "broken",
            o => Closed(o) with
            {
                Network = network ?? o.Network,
                MemberSecretFile = code == "P6" ? $"{Secret}.missing" : Secret,
            },
            healthy);

        foreach (var asked in new[] { healthy, broken })
        {
            var found = await BrokenNetwork.AskAsync(
                new(asked, entry, broken.Did, Cluster.Topic), code, Patience);
            Assert.Equal([code], found.Findings.Select(finding => finding.Code));
            Assert.Contains(
                asked == healthy ? ", which claims the address " : $" at {healthy.Address} ",
                Assert.Single(asked.Status().PeerWarnings), StringComparison.Ordinal);
        }

        await LoggedAsync(words);
        Assert.Empty(await Cluster.ReadAllAsync(broken));
        Assert.True(code != "P5" || !PeerConnections.Of(healthy.System)!.Members.Any());
    }

    [Fact]
    public async Task A_node_that_blocked_its_peers_names_that_and_not_the_entry_id()
    {
        var blocking = await _cluster.StartAsync("blocking", null);
        var other = await _cluster.StartAsync("other", null);
        var entry = (await Cluster.PublishAsync(other, "unseen"))[0].Entry;
        await blocking.BlockAsync(other.Did, "by mistake");

        var found = await blocking.DiagnoseAsync($"{entry}", blocking.Did, Cluster.Topic);

        var finding = Assert.Single(found.Findings);
        Assert.Equal(("P12", $"gossip peers unblock {other.Did}"), (finding.Code, finding.Command));
    }

    [Fact]
    public async Task A_wrong_clock_is_logged_and_named_although_the_entry_arrives()
    {
        var node = await _cluster.StartAsync("node", null);
        var late = await _cluster.StartAsync("late", null, node);
        var entry = (await Cluster.PublishAsync(node, "on time"))[0].Entry;
        var warning = $"The clock of {late.Did} differs from this node's by -400d.";

        await LoggedAsync(warning);
        var found = await BrokenNetwork.AskAsync(new(node, $"{entry}", late.Did), "Q2", Patience);

        Assert.Empty(found.Findings);
        Assert.StartsWith(warning, Assert.Single(found.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_is_open_only_if_a_stranger_can_reach_a_public_topic()
    {
        var open = new GossipOptions { Listen = "0.0.0.0:7700", MembersOnly = false };
        var scoped = open with { DefaultTopicScope = TopicScope.Cluster };
        GossipOptions[] closed =
            [new(), open with { Listen = null }, open with { MembersOnly = true }, scoped];
        GossipOptions[] exposed =
        [
            open, new() { Advertise = "proxy.example:443", MembersOnly = false },
            scoped with { TopicScopes = [new("news", TopicScope.Global)] },
        ];

        Assert.All(closed, options => Assert.False(AccessSettings.IsOpen(options)));
        Assert.All(exposed, options => Assert.True(AccessSettings.IsOpen(options)));
    }

    [Fact]
    public async Task Nodes_that_create_one_secret_file_at_once_all_get_the_same_secret()
    {
        for (var round = 0; round < 10; round++)
        {
            var path = $"{Secret}{round}";
            using var start = new Barrier(4);
            var results = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ =>
                Task.Factory.StartNew(
                    () =>
                    {
                        start.SignalAndWait();
                        var isNew = MemberSecret.CreateIfMissing(path);
                        return (isNew, Secret: Convert.ToHexString(MemberSecret.Read(path)!));
                    },
                    default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

            Assert.Single(results, result => result.isNew);
            Assert.Single(results.DistinctBy(result => result.Secret));
        }

        Assert.Equal(10, Directory.GetFiles(_cluster.DirectoryOf("")).Length);
    }

    private Task LoggedAsync(string text) => Cluster.UntilAsync(
        () => Task.FromResult(_log.With(text).Length > 0), () => $"'{text}' was not logged.");
}
