using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary>The commands that list, leave and purge topics, and the warnings about size.</summary>
[Row("G26")]
[Slow]
public sealed class TopicRemovalCommandTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task A_mistyped_topic_is_left_and_its_only_messages_need_force()
    {
        await using var rig = await ApiRig.StartAsync(new());
        Assert.Matches("it is public", (await RunAsync(rig, "topics join nwes")).Output);
        Assert.Matches("it is public", (await RunAsync(rig, "publish ordrs --message x")).Error);

        Assert.Equal(
            (ExitCode.Done, "left topic 'nwes' and deleted 0 messages (0 bytes) on this node\n"),
            await OutputAsync(rig, "topics leave nwes"));
        foreach (var verb in new[] { "leave", "purge" })
        {
            var (code, _, error) = await RunAsync(rig, $"topics {verb} ordrs");
            Assert.Equal(ExitCode.Refused, code);
            Assert.Matches("no connected peer holds 1 of its entries.*--force", error);
        }

        Assert.Matches(
            "^deleted 1 message ", (await RunAsync(rig, "topics purge ordrs --force")).Output);
        Assert.Equal(ExitCode.Done, (await RunAsync(rig, "topics leave ordrs")).Code);
        Assert.Matches("^TOPIC .*\nnews .*\n$", (await RunAsync(rig, "topics list")).Output);
    }

    [Fact]
    public async Task The_list_names_the_peers_that_do_not_count_for_lack_of_a_disk()
    {
        await using var rig = await ApiRig.StartAsync(new(), listen: "127.0.0.1:0");
        await using var peers = new Cluster();
        await peers.StartAsync("disk", null, rig.Node);
        await peers.StartAsync(
            "worker", options => options with { DataDirectory = null, NodeName = "worker" },
            rig.Node);
        await Cluster.UntilAsync(
            () => Task.FromResult(rig.Node.ConnectedPeersOf("news").Count == 2), () => "no peers");
        await Cluster.CompareAsync(rig.Node, peers: 2);

        var (_, output, _) = await RunAsync(rig, "topics list");

        Assert.Matches("only in memory, so their copies do not count: worker\n", output);
    }

    [Theory]
    [InlineData("leave")]
    [InlineData("purge")]
    public async Task The_command_needs_force_if_the_only_other_copy_is_in_memory(string verb)
    {
        await using var peers = new Cluster();
        var secret = peers.DirectoryOf("secret");
        MemberSecret.CreateIfMissing(secret);
        await using var rig = await ApiRig.StartAsync(
            new(), listen: "127.0.0.1:0",
            with: o => o with { DataDirectory = _data.FullName, MemberSecretFile = secret });
        await rig.Node.PublishAsync("spare", "a");
        var worker = await peers.StartAsync(
            "worker", o => o with { DataDirectory = null, MemberSecretFile = secret }, rig.Node);
        await worker.SubscribeAsync<string>("spare", new() { Start = StartAt.Beginning })
            .FirstAsync().AsTask().WaitAsync(GossipProcess.Deadline);
        await Cluster.CompareAsync(rig.Node, peers: 1);

        var (code, _, error) = await RunAsync(rig, $"topics {verb} spare");

        Assert.Equal(ExitCode.Refused, code);
        Assert.Matches("no connected peer holds 1 of its entries.*lasting disk.*--force", error);
    }

    [Fact]
    public async Task Keys_are_listed_by_prefix_and_by_page_and_go_with_their_topic()
    {
        await using var rig = await ApiRig.StartAsync(new());
        foreach (var key in new[] { "b/2", "a", "b/1", "b/ü", "b/gone", "c" })
        {
            await RunAsync(rig, $"kv put shop {key} x");
        }

        await RunAsync(rig, "kv del shop b/gone");
        await RunAsync(rig, "kv count shop visits 1");
        await RunAsync(rig, "kv members shop tags --add new");

        Assert.Equal("a\nb/1\nb/2\nb/ü\nc\n", (await RunAsync(rig, "kv list shop")).Output);
        Assert.Equal("b/1\nb/2\nb/ü\n", (await RunAsync(rig, "kv list shop b/")).Output);
        Assert.Equal("a\n", (await RunAsync(rig, "kv list shop a")).Output);
        Assert.Equal("visits\n", (await RunAsync(rig, "kv list shop --kind counters")).Output);
        Assert.Equal("tags\n", (await RunAsync(rig, "kv list shop --kind sets")).Output);
        Assert.Equal(
            """{"topic":"shop","keys":["b/2","b/ü"],"next":"b/ü"}""",
            (await rig.Client().GetStringAsync("/topics/shop/keys?after-key=b/1&limit=2")).Trim());
        Assert.Matches("'shop' grows with every change", Assert.Single(await WarningsAsync(rig)));
        Assert.Matches("kv keys", (await RunAsync(rig, "topics purge shop --force")).Error);

        Assert.Equal(ExitCode.Done, (await RunAsync(rig, "topics leave shop --force")).Code);

        Assert.Empty(await WarningsAsync(rig));
        await RunAsync(rig, "kv put shop new x");
        Assert.Equal((ExitCode.Done, "new\n"), await OutputAsync(rig, "kv list shop"));
    }

    [Fact]
    public async Task A_value_is_limited_by_its_own_size_and_impossible_keys_are_explained()
    {
        await using var rig = await ApiRig.StartAsync(new());
        foreach (var value in new[] { new string('ж', 100_000), new string('<', 200_000) })
        {
            Assert.Equal((ExitCode.Done, ""), await OutputAsync(rig, $"kv put news k {value}"));
            Assert.Equal($"{value}\n", (await RunAsync(rig, "kv get news k")).Output);
        }

        foreach (var command in new[] { "kv get news ..", "kv put news . x", "kv put news  x" })
        {
            var (code, _, error) = await RunAsync(rig, command);
            Assert.Equal(ExitCode.Usage, code);
            Assert.Matches("cannot be used in a URL", error);
        }
    }

    [Fact]
    public async Task A_quota_that_the_last_message_exceeds_is_reported_until_it_is_purged()
    {
        var retention = new GossipRetentionOptions
        {
            TopicBytesMax = 100_000,
            SweepInterval = TimeSpan.FromMilliseconds(100),
        };
        await using var rig = await ApiRig.StartAsync(new(), retention: retention);
        await rig.Node.PublishAsync("news", new byte[200_000]);

        await Cluster.UntilAsync(
            async () => (await WarningsAsync(rig)).Length > 0, () => "no warning");
        Assert.Matches("'news' exceeds its quota of 100000", (await WarningsAsync(rig))[0]);
        Assert.Matches("topic-bytes-max is exceeded", (await RunAsync(rig, "limits")).Error);
        Assert.Equal(
            1, rig.Node.Limits().Single(l => l.Limit == LimitKind.StoredBytesPerTopic).Rejected);
        Assert.Matches(
            @"\ngossip_quotas_exceeded\S* 1\n", await rig.Client().GetStringAsync("/metrics"));

        await RunAsync(rig, "topics purge news --force");
        await Cluster.UntilAsync(
            async () => (await WarningsAsync(rig)).Length == 0, () => "the warning stays");
    }

    private static Task<(int Code, string Output, string Error)> RunAsync(
        ApiRig rig, string command) =>
        InProcess.RunAsync([.. command.Split(' '), "--api", rig.Server.Address]);

    private static async Task<(int Code, string Output)> OutputAsync(ApiRig rig, string command)
    {
        var (code, output, error) = await RunAsync(rig, command);
        return (code, code == ExitCode.Done ? output : error);
    }

    private async Task<string[]> WarningsAsync(ApiRig rig)
    {
        ApiAddressFile.Write(_data.FullName, rig.Server.Address);
        var all = await RunningNode.TryExamineAsync(_data.FullName, url => new(url), default);
        return [.. all!.Where(f => f.Check == RetentionCheck.Name).Select(f => f.Text)];
    }
}
