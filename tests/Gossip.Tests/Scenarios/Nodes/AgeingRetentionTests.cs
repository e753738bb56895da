using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Actors.Transport;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Retention on nodes that are replaced, restarted and cut off. Each node has its own clock, and
/// these differ by weeks.
/// </summary>
[Row("E3")]
[Slow]
public sealed class AgeingRetentionTests : IAsyncLifetime
{
    private const int MiB = 1024 * 1024;
    private const long Day = TimeSpan.MillisecondsPerDay;
    private static readonly TopicId Topic = TopicId.OfPublic(Cluster.Topic);
    private static readonly GossipRetentionOptions Month = new() { Keep = TimeSpan.FromDays(30) };

    private readonly ConcurrentDictionary<string, ShiftedClock> _clocks = new();

    /// <summary>Set it before the first start. Its nodes are members only with a secret.</summary>
    private MemoryNetwork? _network;

    private Cluster Nodes =>
        field ??= new(_network) { Time = name => _clocks.GetOrAdd(name, _ => new()) };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replaced_node_deletes_the_oldest_messages_first(bool hasMembers)
    {
        _network = hasMembers ? null : new();
        var node = await StartAsync("first", new());
        for (var log = 0; log < 8; log++)
        {
            await PublishAsync(node, $"{log}", count: 10, bytes: 10_000);
            await node.EndLogAsync(Cluster.Topic);
            Skip("first", days: 1);
        }

        node = await ReplaceAsync(node, "second", new());
        node = await ReplaceAsync(node, "third", new() { TopicBytesMax = 230_000 });

        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(node)).Statistics.Bytes <= 230_000,
            () => "The topic exceeds its quota.");
        Assert.Matches("^5*6{10}7{10}$", await ReadAsync(node));
    }

    [Fact]
    public async Task Messages_expire_although_no_node_lives_as_long_as_they_are_kept()
    {
        var node = await StartAsync("0", Month);
        for (var generation = 0; generation < 4; generation++)
        {
            await PublishAsync(node, $"{generation}", count: 3);
            Skip($"{generation}", days: 11);
            node = await ReplaceAsync(node, $"{generation + 1}", Month);
        }

        await ExpectAsync(node, "01222333");
    }

    [Fact]
    public async Task The_hub_and_its_successors_get_their_full_time_for_late_messages()
    {
        var hub = await StartAsync("hub", Month);
        var site = await StartAsync("site", new(), hub);
        await PublishAsync(hub, "h", count: 3);
        await Cluster.ConvergeAsync(3, hub, site);
        Skip("site", days: 1);
        await Nodes.StopAsync(site);
        File.Delete(Path.Combine(Nodes.DirectoryOf("site"), "peers"));
        site = await StartAsync("site", new());
        await PublishAsync(site, "s", count: 3);
        await Nodes.StopAsync(site);
        Skip("site", days: 40);
        Skip("hub", days: 20);

        site = await StartAsync("site", new(), hub);
        await Cluster.ConvergeAsync(6, hub, site);
        Skip("hub", days: 20);
        await ExpectAsync(hub, "sss");
        await Cluster.CompareAsync(hub, peers: 1);

        // The next hub happens to get everything from the site.
        await Nodes.StopAsync(hub);
        hub = await ReplaceAsync(site, "next", Month);
        await ExpectAsync(hub, "sss");
        Skip("next", days: 31);
        await ExpectAsync(hub, "s");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_established_node_and_a_node_that_asks_a_stranger_adopt_no_ages(
        bool isEstablished)
    {
        var site = await StartAsync("site", new());
        await PublishAsync(site, "s", count: 3);
        Skip("site", days: 40);
        await using var store = new MemoryStore();
        if (isEstablished)
        {
            await Nodes.StopAsync(await Nodes.StartAsync("hub", null, store));
        }

        var hub = await Nodes.StartAsync(
            "hub", o => With(o, Month) with { Members = isEstablished ? [] : [Some.Author(9)] },
            store, site);

        Assert.Equal(default, await ReadAgeAsync(hub, store));
    }

    [Fact]
    public async Task A_peer_that_is_not_a_member_cannot_make_messages_expire()
    {
        _network = new();
        var peer = await StartAsync("peer", new());
        await PublishAsync(peer, "p", count: 3);
        Skip("peer", days: 40);

        var age = await CopyAgeAsync(peer);

        Assert.Equal((0, 40), (age.ForExpiry, age.ForOrder / Day));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    public async Task Late_messages_stay_young_if_the_hub_dials_and_if_the_sites_clock_jumps(
        int jumpDays)
    {
        await Nodes.StopAsync(await StartAsync("hub", Month));
        var site = await StartAsync("site", new());
        await PublishAsync(site, "s", count: 3);
        Skip("site", days: 40);
        var hub = await StartAsync("hub", Month, site);
        await Cluster.ConvergeAsync(3, hub, site);
        await Nodes.StopAsync(hub);
        Skip("site", days: 2);
        await PublishAsync(site, "t", count: 1);
        await Nodes.StopAsync(site);
        Skip("site", jumpDays);

        var age = await CopyAgeAsync(await StartAsync("site", new()));

        Assert.InRange(age.ForExpiry / Day, 0, 2);
    }

    [Fact]
    public async Task An_outage_includes_what_was_published_just_before_it_was_noticed()
    {
        await using var store = new MemoryStore();
        var hub = await StartAsync("hub", Month);
        var site = await Nodes.StartAsync("site", o => With(o, new()), store, hub);
        await Cluster.CompareAsync(site, peers: 1);
        await PublishAsync(site, "s", count: 3);
        await Nodes.StopAsync(hub);
        await Cluster.UntilAsync(
            async () => Outages.Parse(await ((IEntryAgeStore)store).ReadOutagesAsync(default))
                .AloneSince is not null,
            () => "The site has not noticed that it is alone.");
        await Nodes.StopAsync(site);
        Skip("site", days: 40);

        hub = await StartAsync("hub", Month);
        site = await Nodes.StartAsync("site", o => With(o, new()), store, hub);
        await Cluster.CompareAsync(site, peers: 1);

        Assert.Equal(0, (await CopyAgeAsync(site)).ForExpiry / Day);
    }

    [Theory]
    [InlineData(5, 20)]
    [InlineData(90, 0)]
    public async Task A_new_node_adopts_the_ages_of_a_member_that_answers_within_an_hour(
        int minutesLate, long ageDays)
    {
        _network = new();
        var old = await Nodes.StartAsync("old", AsMember);
        await PublishAsync(old, "o", count: 3);
        Skip("old", days: 20);
        _network.Cut("old", "next");
        await using var store = new MemoryStore();
        var next = await Nodes.StartAsync("next", AsMember, store, old);
        await Cluster.UntilAsync(
            () => Task.FromResult(next.Peers().Any(peer => peer.Attempts > 0)),
            () => "The new node has not dialed.");
        _clocks["next"].Skip(TimeSpan.FromMinutes(minutesLate));
        Assert.Equal(FitnessCause.NoAnswer, next.Conditions.Check(Topic).Cause);

        _network.Heal("old", "next");

        Assert.Equal(ageDays, (await ReadAgeAsync(next, store)).ForExpiry / Day);

        GossipOptions AsMember(GossipOptions options) =>
            With(options, new()) with { MemberSecretFile = Nodes.DirectoryOf("secret") };
    }

    [Fact]
    public async Task A_quota_holds_for_large_messages_on_disk_and_for_a_node_that_joins_later()
    {
        var owner = await StartAsync("owner", new());
        var topic = await owner.Policies.CreateAsync("files", new() { KeepBytes = 10 * MiB });
        for (var chunk = 0; chunk < 57 * 4; chunk++)
        {
            await owner.PublishAsync(topic.Name, [new Payload(new byte[MiB / 4])], default);
        }

        var files = new DirectoryInfo(
            SegmentFile.FolderOf(Path.Combine(Nodes.DirectoryOf("owner"), SqliteStore.FileName)));
        await Cluster.UntilAsync(
            async () => await owner.CountAsync(topic.Name, 0) == 39
                && SegmentFile.AllIn(files.FullName).Sum(file => file.Length) < 18 * MiB,
            () => $"{files.GetFiles().Sum(file => file.Length)} bytes are in files.");

        var shop = await StartAsync("shop", new(), owner);
        await owner.Policies.InviteAsync(topic.Name, shop.Did, new(), default);
        await shop.JoinAsync(topic);
        await Cluster.UntilAsync(
            async () => await shop.CountAsync(topic.Name, 0) == 39, () => "The shop lacks chunks.");
    }

    private static GossipOptions With(GossipOptions options, GossipRetentionOptions retention) =>
        options with
        {
            Retention = retention with
            {
                Grace = TimeSpan.Zero,
                ClockGrace = TimeSpan.FromDays(365),
                SweepInterval = TimeSpan.FromMilliseconds(100),
            },
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromMinutes(2) },
        };

    private static async Task PublishAsync(GossipNode node, string text, int count, int bytes = 1)
    {
        for (var i = 0; i < count; i++)
        {
            await Cluster.PublishAsync(node, text.PadRight(bytes));
        }
    }

    /// <summary>Returns the first characters of the messages that are left, sorted.</summary>
    private static async Task<string> ReadAsync(GossipNode node) =>
        string.Concat((await Cluster.ReadAllAsync(node)).Select(text => text[0]).Order());

    private static Task ExpectAsync(GossipNode node, string expected)
    {
        var held = "";
        return Cluster.UntilAsync(
            async () => (held = await ReadAsync(node)) == expected,
            () => $"The node has {held} instead of {expected}.");
    }

    /// <summary>Returns the age with which the first entry of the only log has arrived.</summary>
    private static async Task<EntryAge> ReadAgeAsync(GossipNode node, IEntryAgeStore store)
    {
        await Cluster.UntilAsync(async () => await ReadAsync(node) != "", () => "Nothing arrived.");
        var measured = await store.MeasureAsync(new(Topic), default);
        return Assert.Single(measured.Ranges!).Value.First.AgeAtArrival;
    }

    private async Task<EntryAge> CopyAgeAsync(GossipNode source)
    {
        await using var store = new MemoryStore();
        var copy = await Nodes.StartAsync("copy", o => With(o, new()), store, source);
        var age = await ReadAgeAsync(copy, store);
        await Nodes.StopAsync(copy);
        return age;
    }

    private void Skip(string node, int days) => _clocks[node].Skip(TimeSpan.FromDays(days));

    private Task<GossipNode> StartAsync(
        string name, GossipRetentionOptions retention, params GossipNode[] bootstrap) =>
        Nodes.StartAsync(name, options => With(options, retention), bootstrap);

    private async Task<GossipNode> ReplaceAsync(
        GossipNode old, string name, GossipRetentionOptions retention)
    {
        var next = await StartAsync(name, retention, old);
        await Cluster.UntilAsync(
            async () => await Cluster.StatusAsync(next) is { Condition: TopicCondition.Current } now
                && now.Root == (await Cluster.StatusAsync(old)).Root,
            () => $"{name} has not caught up.");
        await Nodes.StopAsync(old);
        return next;
    }
}
