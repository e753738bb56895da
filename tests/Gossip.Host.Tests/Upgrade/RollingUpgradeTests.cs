using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Runs a process of the last release beside one of the current build, and then upgrades it.
/// </summary>
[Slow]
public sealed class RollingUpgradeTests : IDisposable
{
    /// <summary>Large enough to be stored in a payload file, and just below the limit.</summary>
    private const int LargeCharacters = 240 * 1024;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    /// <summary>The payloads that have been published to each topic.</summary>
    private readonly Dictionary<string, List<string>> _published =
        new() { [RunningBuild.PublicTopic] = [] };

    private bool _isDisputed;

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task Both_builds_agree_that_a_revoked_take_over_is_void(string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf(release));
        using var current = await RunningBuild.StartAsync(Builds.Current, DataOf("new"), old);
        await using var dispute = new VoidTakeOver();

        await dispute.RunAsync(old, current);

        _isDisputed = true;
        _published[dispute.Topic] = [.. VoidTakeOver.Kept];
        await ExchangeAsync(old, current);
    }

    [Theory]
    [Row("G57")]
    [WithRelease(Builds.LastRelease)]
    public async Task A_part_of_an_entry_is_erased_only_after_an_absent_peer_is_upgraded(
        string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf(release));
        using var first = await RunningBuild.StartAsync(Builds.Current, DataOf("new"), old);
        var published = await first.SendAsync(
            HttpMethod.Post, "/topics/news/entries", "{\"data\":\"a\"}\n{\"data\":\"b\"}",
            "application/x-ndjson");
        var erase = $"/entries/{published["receipts"]![0]!["id"]}/erase";
        await old.ExpectAsync(RunningBuild.PublicTopic, ["a", "b"]);
        await old.StopAsync();
        await first.StopAsync();
        using var current = await RunningBuild.StartAsync(Builds.Current, DataOf("new"));

        var refusal = await Record.ExceptionAsync(() => current.PostAsync(erase));

        Assert.Contains("runs release 0.6.0", refusal?.Message, StringComparison.Ordinal);
        using var upgraded =
            await RunningBuild.StartAsync(Builds.Current, DataOf(release), current);
        await current.ExpectEqualRoundAsync(upgraded);
        await current.PostAsync(erase);
        await upgraded.UntilAsync("the erasure", async () =>
            (await upgraded.GetAsync("/topics/news/entries"))["entries"]![0]!["payloads"]!.AsArray()
                .Select(payload => (string?)payload!["data"]).SequenceEqual(["b"]));
    }

    [Theory]
    [WithRelease(Builds.LastRelease, Builds.Current)]
    [WithRelease(Builds.Current, Builds.LastRelease)]
    public async Task Nodes_share_topics_and_an_MQTT_session_through_an_upgrade_and_its_rollback(
        string listening, string dialing)
    {
        const string Mqtt = MovingMqttSession.Settings;
        var release = dialing == Builds.Current ? listening : dialing;
        using var listener =
            await RunningBuild.StartAsync(listening, DataOf(listening), hocon: Mqtt);
        await PublishAsync(listener);
        using var dialer = await RunningBuild.StartAsync(dialing, DataOf(dialing), listener, Mqtt);
        var (old, current) = dialing == Builds.Current ? (listener, dialer) : (dialer, listener);
        await ShareTopicsAndErasuresAsync(old, current);
        await MovingMqttSession.BeginAsync(old);
        await MovingMqttSession.MoveAsync(from: old, to: current, "first");
        await MovingMqttSession.MoveAsync(from: current, to: old, "second");

        await old.StopAsync();
        await PublishAsync(current);
        using var upgraded = await RunningBuild.StartAsync(
            Builds.Current, DataOf(release), dialer == old ? current : null, Mqtt);

        Assert.Equal(old.Did, upgraded.Did);
        await ExchangeAsync(upgraded, current);
        await MovingMqttSession.MoveAsync(from: current, to: upgraded, "third");

        await upgraded.StopAsync();
        await PublishAsync(current);
        using var reverted = await RunningBuild.StartAsync(release, DataOf(release), current, Mqtt);

        Assert.Equal(old.Did, reverted.Did);
        await ExchangeAsync(reverted, current);
        await MovingMqttSession.MoveAsync(from: current, to: reverted, "fourth");
    }

    /// <summary>The old node dials, because only the accepting side behaves differently.</summary>
    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task An_old_node_with_the_secret_replicates_with_one_that_accepts_only_members(
        string release)
    {
        var secret = DataOf("member.secret");
        await using var cluster = new Cluster(onDisk: false);
        var current = await cluster.StartAsync(
            "current",
            o => o with { MemberSecretFile = secret, MembersOnly = true });
        await Cluster.PublishAsync(current, "from the new node");
        using var old = await RunningBuild.StartAsync(
            release,
            DataOf(release),
            hocon: $"gossip {{ member-secret-file = \"{secret}\", "
                + $"bootstrap = [\"{current.Address}\"] }}");
        await old.PublishAsync(RunningBuild.PublicTopic, "from the old node");

        await old.ExpectAsync(RunningBuild.PublicTopic, ["from the new node", "from the old node"]);
        await Cluster.ConvergeAsync(2, current);

        // The old node is a member without a worker, so the group must not leave it any work.
        var worker = await current.Groups.JoinAsync(
            RunningBuild.PublicTopic, "g", new() { JoinTimeout = default, LeaveTimeout = default });
        Assert.Equal(2, (await worker.FetchAsync(10, TimeSpan.FromMinutes(2))).Count);
        await Cluster.PublishAsync(current, "later");
        await old.ExpectAsync(
            RunningBuild.PublicTopic, ["from the new node", "from the old node", "later"]);
        var counters = (await old.GetAsync("/status"))["counters"]!;
        Assert.Equal(0, (long)counters["refused.message-unexpected"]!);
    }

    /// <summary>The guides of 0.6.0 set both, or the secret first and members-only later.</summary>
    [Theory]
    [Row("G53")]
    [WithRelease(Builds.LastRelease)]
    public async Task A_cluster_with_a_secret_upgrades_and_rolls_back_without_a_change(
        string release)
    {
        const string Secret = "gossip.member-secret = \"c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=\"";

        await RollBeyondLoopbackAsync(release, Secret, $"{Secret}\ngossip.members-only = on", "");
    }

    [Theory]
    [Row("G53")]
    [WithRelease(Builds.LastRelease)]
    public async Task An_open_network_upgrades_with_the_setting_that_the_refusal_names(
        string release)
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartBeyondLoopbackAsync(Builds.Current, "refused", "", null));
        Assert.Contains("members-only = off", refusal.Message, StringComparison.Ordinal);

        await RollBeyondLoopbackAsync(release, "", "", "gossip.members-only = off");
    }

    /// <summary>Publishes a payload and erases it, so that the rounds cover erasures.</summary>
    private static async Task EraseAsync(RunningBuild author, RunningBuild reader)
    {
        var id = await author.PublishAsync(RunningBuild.PublicTopic, "personal data");
        await ExpectAsync(isErased: false);
        await author.PostAsync($"/entries/{id}/erase");
        await ExpectAsync(isErased: true);

        Task ExpectAsync(bool isErased) => reader.UntilAsync($"erased = {isErased}", async () =>
            (await reader.GetAsync($"{RunningBuild.PathOf(RunningBuild.PublicTopic)}/entries"))
                ["entries"]!.AsArray().Any(entry => (string?)entry!["id"] == id
                    && ((bool?)entry["erased"] ?? false) == isErased));
    }

    private static async Task ExpectGoodReputationAsync(RunningBuild node, RunningBuild peer)
    {
        var reputation = await node.ReputationOfAsync(peer);
        Assert.NotNull(reputation);
        Assert.Empty(reputation["reasons"]!.AsArray().Select(reason => $"{reason}"));
        Assert.Equal(("good", 0), ((string?)reputation["standing"], (double)reputation["score"]!));
    }

    private static async Task<string[]> RefusalsAsync(RunningBuild node) =>
        [.. (await node.GetAsync("/status"))["recentRefusals"]!.AsArray().Select(r => $"{r}")];

    private async Task ExpectNoComplaintsAsync(RunningBuild node, RunningBuild peer)
    {
        await ExpectGoodReputationAsync(node, peer);

        // Entries that the void take-over ended are rightly refused.
        Assert.All(await RefusalsAsync(node), refusal => Assert.True(
            _isDisputed && refusal.Contains("the topic's policy", StringComparison.Ordinal),
            refusal));
    }

    private Task<RunningBuild> StartBeyondLoopbackAsync(
        string build, string name, string settings, RunningBuild? peer) => RunningBuild.StartAsync(
        build, DataOf(name), peer, $"gossip.discovery.multicast = off\n{settings}", "0.0.0.0:0");

    /// <summary>Upgrades two nodes in turn, each with the step, and rolls the first one back.
    /// </summary>
    private async Task RollBeyondLoopbackAsync(string release, string one, string two, string step)
    {
        using var first = await StartBeyondLoopbackAsync(release, "one", one, null);
        using var second = await StartBeyondLoopbackAsync(release, "two", two, first);
        await ExchangeAsync(first, second);

        using var newFirst = await ReplaceAsync(first, Builds.Current, "one", one, second);
        using var newSecond = await ReplaceAsync(second, Builds.Current, "two", two, newFirst);
        using var reverted = await ReplaceAsync(newFirst, release, "one", one, newSecond);

        async Task<RunningBuild> ReplaceAsync(
            RunningBuild node, string build, string name, string settings, RunningBuild peer)
        {
            await node.StopAsync();
            await PublishAsync(peer);
            var next = await StartBeyondLoopbackAsync(build, name, $"{settings}\n{step}", peer);
            try
            {
                await ExchangeAsync(next, peer);
                return next;
            }
            catch (Exception)
            {
                next.Dispose();
                throw;
            }
        }
    }

    private string DataOf(string build) => Path.Combine(_directory.FullName, build);

    private async Task ShareTopicsAndErasuresAsync(RunningBuild old, RunningBuild current)
    {
        await ShareTopicAsync("of-old", owner: old, writer: current);
        await ShareTopicAsync("of-current", owner: current, writer: old);
        await EraseAsync(author: old, reader: current);
        await EraseAsync(author: current, reader: old);
        await ExchangeAsync(old, current);
    }

    private async Task ShareTopicAsync(string label, RunningBuild owner, RunningBuild writer)
    {
        var created = await owner.PostAsync("/topics", new() { ["label"] = label });
        var topic = (string)created["topic"]!;
        var path = RunningBuild.PathOf(topic);
        await owner.PostAsync(
            $"{path}/invite", new JsonObject { ["did"] = writer.Did, ["writes"] = true });
        await writer.PostAsync($"{RunningBuild.PathOf((string)created["ref"]!)}/join");
        await writer.UntilAsync(
            $"the right to write to {label}",
            async () => (bool)(await writer.GetAsync($"{path}/policy"))["mayWrite"]!);
        _published[topic] = [];
    }

    /// <summary>Publishes a short, a compressible and a large payload to every topic.</summary>
    private async Task PublishAsync(RunningBuild node)
    {
        foreach (var (topic, published) in _published)
        {
            string[] payloads =
            [
                $"payload {published.Count}",
                string.Concat(Enumerable.Repeat($"repeated {published.Count} ", 1000)),
                RandomNumberGenerator.GetHexString(LargeCharacters),
            ];
            foreach (var payload in payloads)
            {
                // A key adds a field to the entry's header.
                var key = published.Count % 2 == 0 ? $"key-{published.Count}" : null;
                await node.PublishAsync(topic, payload, key);
                published.Add(payload);
            }
        }
    }

    /// <summary>Publishes on both nodes, and checks that each ends up with everything.</summary>
    private async Task ExchangeAsync(RunningBuild one, RunningBuild other)
    {
        await PublishAsync(one);
        await PublishAsync(other);
        foreach (var (topic, published) in _published)
        {
            await one.ExpectAsync(topic, published);
            await other.ExpectAsync(topic, published);
            var path = RunningBuild.PathOf(topic);
            Assert.Equal(
                (string)(await one.GetAsync(path))["root"]!,
                (string)(await other.GetAsync(path))["root"]!);
        }

        await one.ExpectEqualRoundAsync(other);
        await other.ExpectEqualRoundAsync(one);
        await ExpectNoComplaintsAsync(one, other);
        await ExpectNoComplaintsAsync(other, one);
    }
}
