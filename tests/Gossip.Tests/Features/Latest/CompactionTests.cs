using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Features.Latest.Rules;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Latest.LatestNodes;

namespace Gossip.Tests.Latest;

/// <summary>What real nodes delete and keep of a latest-value topic.</summary>
[Slow]
[Row("G30")]
public sealed class CompactionTests
{
    private const int Mebibyte = 1024 * 1024;

    private static readonly LatestOptions Forgetful = new() { KeepDeletions = TimeSpan.Zero };

    /// <summary>The benchmark <c>latest-size</c> does this with ten million writes.</summary>
    [Fact]
    public async Task The_size_follows_the_keys_and_not_their_history()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        GossipNode[] nodes = [a, b, await cluster.StartAsync("c", null, a, b)];
        var all = await Task.WhenAll(
            nodes.Select(node => node.OpenLatestAsync<string>(Topic, Forgetful)));
        string[] keys = [.. Enumerable.Range(0, 1000).Select(number => $"{number:000}")];
        var value = "";
        foreach (var pass in Enumerable.Range(0, 15))
        {
            value = $"{pass}".PadRight(2000);
            await all[pass % 3].WriteAsync(keys.Select(key => LatestWrite.Put(key, value)));
        }

        // The last entries of the three logs take less than the second mebibyte.
        var bound = (4 * keys.Length * 2100) + (2 * Mebibyte);
        await Cluster.CompareAsync(a, peers: 2);
        await Task.WhenAll(all.Select(values => values.UntilAsync(
            status => status.UncoveredBytes <= (3 * status.LiveBytes) + Mebibyte)));
        await Task.WhenAll(nodes.Select(node => UntilSmallerAsync(node, bound)));
        var newcomer = await cluster.StartAsync("d", null, a);
        await Cluster.CompareAsync(newcomer, peers: 1);
        Assert.InRange((await Cluster.StatusAsync(newcomer)).Statistics.Bytes, 1, bound);
        var fetched = await newcomer.OpenLatestAsync<string>(Topic, Forgetful);
        await fetched.BecomesAsync(string.Join(' ', keys.Select(key => $"{key}={value}")));

        await fetched.WriteAsync(keys.Select(key => LatestWrite.Delete(key)));

        await Task.WhenAll(all.Select(values => values.BecomesAsync("")));
        await Task.WhenAll(nodes.Select(node => UntilSmallerAsync(node, 2 * Mebibyte)));
    }

    [Fact]
    public async Task Nodes_agree_on_one_writer_that_is_first_in_turn_for_a_snapshot()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        GossipNode[] nodes = [a, b, await cluster.StartAsync("reader", null, a, b)];
        await Task.WhenAll(Cluster.PublishAsync(a, "1"), Cluster.PublishAsync(b, "2"));
        await Cluster.ConvergeAsync(2, nodes);

        var turns = new List<int>();
        foreach (var node in nodes)
        {
            var state = new LatestState(new());
            foreach (var (_, entry) in await node.ReadAsync(Cluster.Topic, 0, 2))
            {
                state.Apply(entry);
            }

            turns.Add(state.SnapshotTurnOf(node.Did));
        }

        Assert.True(turns is [0, 1, 2] or [1, 0, 2], string.Join(' ', turns));
    }

    [Fact]
    public async Task A_node_that_returns_after_a_deletion_was_forgotten_loses_the_key()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Tune = Hurried, Time = _ => time };
        var a = await cluster.StartAsync("a", options => options with
        {
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(250) },
        });
        var away = await cluster.StartAsync("away", null, a);
        var values = await a.OpenLatestAsync<string>(Topic);
        var stale = await away.OpenLatestAsync<string>(Topic);
        await stale.WriteAsync([LatestWrite.Put("gone", "1"), LatestWrite.Put("kept", "1")]);
        await values.BecomesAsync("gone=1 kept=1");
        await cluster.StopAsync(away);
        var deletion = await values.DeleteAsync("gone");
        time.Skip(TimeSpan.FromHours(25));

        // After this pause, the node first waits for its member.
        await SnapshotUntilForgottenAsync(values, "gone");
        await UntilDeletedAsync(a, deletion);
        await cluster.StopAsync(a);

        // It even lists the old value in a snapshot of its own before it learns anything.
        away = await cluster.StartAsync("away", null);
        stale = await away.OpenLatestAsync<string>(Topic);
        await stale.SnapshotAsync();
        await stale.PutAsync("new", "1");
        await using var changes = stale.WatchAsync("gone").GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        values = await (await cluster.StartAsync("a", null, away)).OpenLatestAsync<string>(Topic);

        await values.BecomesAsync("kept=1 new=1");
        await stale.BecomesAsync("kept=1 new=1");
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal(new("gone", null), changes.Current);
    }

    [Fact]
    [Row("G42")]
    public async Task A_node_that_may_have_missed_writes_forgets_no_deletion()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => time };
        var a = await cluster.StartAsync("a", options => options with
        {
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(10) },
        });
        var away = await cluster.StartAsync("away", null, a);
        var values = await a.OpenLatestAsync<string>(Topic);
        await values.DeleteAsync("gone");
        await Cluster.CompareAsync(a, peers: 1);
        await cluster.StopAsync(away);
        await HubAndSites.UntilAsync(
            () => a.Peers().All(peer => peer.State != "connected"), "the member has left");
        time.Skip(TimeSpan.FromHours(25));

        await values.SnapshotAsync();
        Assert.NotNull(await values.GetVersionAsync("gone"));

        await cluster.StartAsync("away", null, a);
        await Cluster.CompareAsync(a, peers: 1);
        await SnapshotUntilForgottenAsync(values, "gone");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_node_waits_and_gets_each_value_with_its_headers(bool isSite)
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var a = await cluster.StartAsync("a", null);
        var topic = await a.Policies.CreateAsync("doors", new());
        var values = await a.OpenLatestAsync<string>($"{topic}");
        var write = await values.PutAsync("tür", "open", new()
        {
            Subject = "hall.door",
            TimeToLive = TimeSpan.FromDays(1),
            Headers = new Dictionary<string, string> { ["größe"] = "2" },
        });
        var written = (await values.GetAsync("tür"))!;
        await values.SnapshotAsync();
        await UntilDeletedAsync(a, write);

        var b = await cluster.StartAsync("b", isSite ? AsSite : null, a);
        await a.Policies.InviteAsync(topic.Name, b.Did, new());
        var waiting = await b.OpenLatestAsync<string>($"{topic}", new() { WaitForCatchUp = true });
        var read = await waiting.GetAsync("tür");

        Assert.Equivalent(written, read, strict: true);
        Assert.True(read is { Subject: "hall.door", Expires: not null, Headers.Count: >= 4 });
        Assert.Equal($"{a.Did}", read.Author);
        Assert.True(await waiting.WaitForCatchUpAsync());

        GossipOptions AsSite(GossipOptions options) => options with
        {
            Times = new(),
            Preset = GossipPreset.Site,
            JoinOffersFrom = [a.Did],
        };
    }

    [Fact]
    public async Task Reads_wait_again_when_the_topic_arrives_after_the_timeout()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Tune = Hurried, Time = _ => time };
        var a = await cluster.StartAsync("a", null);
        var topic = await a.Policies.CreateAsync("prices", new());
        var values = await a.OpenLatestAsync<string>($"{topic}");
        var write = await values.PutAsync("k", "v");
        await values.SnapshotAsync();
        await UntilDeletedAsync(a, write);
        var b = await cluster.StartAsync("b", null, a);
        var waiting = await b.OpenLatestAsync<string>($"{topic}", new() { WaitForCatchUp = true });
        time.Skipped = new GossipTimeoutOptions().CatchUpTimeout;
        Assert.Equal("", await waiting.ShowAsync());

        await a.Policies.InviteAsync(topic.Name, b.Did, new());
        await b.Conditions.WaitWhileAsync(
            topic.Id, report => report is { IsIncomplete: true, IsFirstWait: false }, default);

        Assert.Equal("k=v", await waiting.ShowAsync());
    }

    [Fact]
    public async Task An_expired_value_hides_older_ones_and_goes_only_by_a_trusted_clock()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => time };
        var values = await (await cluster.StartAsync("a", null)).OpenLatestAsync<string>(Topic);
        await values.PutAsync("k", "old");
        await values.PutAsync("k", "new", new() { TimeToLive = TimeSpan.FromHours(1) });
        await values.SnapshotAsync();

        time.Shift = TimeSpan.FromDays(365);
        Assert.Equal("k=new", await values.ShowAsync());
        await values.SnapshotAsync();
        time.Shift = TimeSpan.Zero;
        Assert.Equal("k=new", await values.ShowAsync());
        await values.SnapshotAsync();

        time.Skipped = TimeSpan.FromHours(24);
        await values.SnapshotAsync();
        await values.WriteAsync([LatestWrite.Put("k", "late") with { Version = 1 }]);
        Assert.True(await values.GetStatusAsync() is { Keys: 0, Deletions: 1 });
        time.Skipped = TimeSpan.FromHours(26);
        await values.SnapshotAsync();
        Assert.True(await values.GetStatusAsync() is { Keys: 0, Deletions: 0 });
    }

    [Fact]
    public async Task Covered_entries_stay_by_a_remembered_limit_and_on_a_node_that_is_not_in()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var a = await cluster.StartAsync("a", null);
        var plain = await cluster.StartAsync("plain", null, a);
        var values = await a.OpenLatestAsync<string>(Topic, new() { Keep = TimeSpan.FromDays(1) });
        var write = await values.PutAsync("k", "v");
        await values.SnapshotAsync();
        await Cluster.ConvergeAsync(2, a, plain);
        await cluster.StopAsync(a);

        a = await cluster.StartAsync("a", null);
        await a.OpenLatestAsync(Topic, new() { WaitForCatchUp = true });
        await Task.WhenAll(WaitForSweepAsync(a), WaitForSweepAsync(plain));

        Assert.True(await HoldsAsync(a, write));
        Assert.True(await HoldsAsync(plain, write));
        await a.OpenLatestAsync(Topic, new() { Keep = TimeSpan.Zero });
        await UntilDeletedAsync(a, write);
    }

    [Fact]
    public async Task No_quota_deletes_an_entry_before_a_snapshot_has_covered_it_for_a_while()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => time };
        var node = await cluster.StartAsync("a", options => options with
        {
            Retention = new()
            {
                Keep = TimeSpan.FromMilliseconds(1),
                Grace = TimeSpan.FromHours(1),
                SweepInterval = TimeSpan.FromMilliseconds(100),
            },
        });
        var values = await node.OpenLatestAsync<string>(Topic, new() { KeepBytes = 1 });
        var covered = await values.PutAsync("a", "1");
        await values.SnapshotAsync();
        var uncovered = await values.PutAsync("b", "2");
        await values.PutAsync("c", "3");

        var ordinary = await node.PublishAsync("ordinary", "first");
        await node.PublishAsync("ordinary", "last");
        await UntilDeletedAsync(node, ordinary);
        Assert.True(await HoldsAsync(node, covered));

        time.Skipped = TimeSpan.FromHours(2);
        await UntilDeletedAsync(node, covered);
        Assert.True(await HoldsAsync(node, uncovered));
        Assert.False((await values.GetStatusAsync()).IsIncomplete);
    }

    [Fact]
    public async Task A_node_with_a_gap_works_but_writes_no_snapshot_until_that_is_accepted()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var node = await cluster.StartAsync("a", null);
        await node.PublishAsync(Topic, "destroyed");
        await node.PurgeTopicAsync(Topic, force: true);
        var values = await node.OpenLatestAsync<string>(Topic);

        await values.PutAsync("k", "v");
        Assert.False(await values.WaitForCatchUpAsync());
        Assert.Contains(node.TopicWarnings(), text => text.Contains("is incomplete"));
        Assert.Equal("latest-incomplete", await CodeOfAsync(() => values.SnapshotAsync()));
        await values.SnapshotAsync(acceptGap: true);

        Assert.Empty(node.TopicWarnings());
        var other = await cluster.StartAsync("b", null, node);
        var fetched = await other.OpenLatestAsync<string>(Topic);
        await fetched.UntilAsync(status => status is { Snapshots: 1, IsIncomplete: false });
        Assert.Equal("k=v", await fetched.ShowAsync());
    }

    [Fact]
    public async Task A_consumer_group_of_a_type_gets_neither_snapshots_nor_bare_deletions()
    {
        await using var cluster = new Cluster();
        cluster.Messages.Add<LatestValuesTests.Price>("price");
        var node = await cluster.StartAsync("a", null);
        var prices = await node.OpenLatestAsync<LatestValuesTests.Price>(Topic);
        await prices.PutAsync("tea", new(1));
        await prices.DeleteAsync("tea");
        await prices.SnapshotAsync();
        await prices.PutAsync("tea", new(2));
        ConcurrentQueue<int> handled = [];

        await using var worker = await node.Groups.JoinAsync<LatestValuesTests.Price>(
            Topic, "audit",
            (message, _) =>
            {
                handled.Enqueue(message.Value.Cents);
                return Task.CompletedTask;
            },
            new() { MaxAttempts = 1 });
        await node.Groups.WaitUntilIdleAsync(Topic, "audit");

        Assert.Equal([1, 2], handled.Order());
        Assert.Equal(0, Assert.Single(node.Groups.Measure()).Status.DeadLetters);
    }

    private static Task SnapshotUntilForgottenAsync(ILatestValues<string> values, string key) =>
        Cluster.UntilAsync(
            async () =>
            {
                await values.SnapshotAsync();
                return await values.GetVersionAsync(key) is null;
            },
            () => "the deletion is not forgotten");

    private static async Task UntilSmallerAsync(GossipNode node, long bound)
    {
        var bytes = 0L;
        await Cluster.UntilAsync(
            async () => (bytes = (await Cluster.StatusAsync(node)).Statistics.Bytes) < bound,
            () => $"{bytes} bytes are stored: {node.LatestTopics[0]}");
    }

    /// <summary>Compacts another topic, so that retention has had its turn.</summary>
    private static async Task WaitForSweepAsync(GossipNode node)
    {
        var witness = await node.OpenLatestAsync<string>($"witness-{node.Did.Tail}");
        for (var i = 0; i < 2; i++)
        {
            var write = await witness.PutAsync("k", "v");
            await witness.SnapshotAsync();
            await UntilDeletedAsync(node, write);
        }
    }
}
