using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Storage;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Tests.Fleets;

/// <summary>The setting join-offers-from, on real nodes.</summary>
[Row("G29")]
[Slow]
public sealed class AutomaticJoiningTests
{
    [Fact]
    public async Task A_site_joins_its_topics_and_gets_their_earlier_messages()
    {
        await using var fleet = new HubAndSites(onDisk: true);
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        var own = await fleet.CreateAsync("site/a", site.Did);
        await JoinedAsync(site, own);
        await PublishAsync(site, own, "sale");
        await ExpectAsync(hub, own, "sale");

        // The stored offer includes a revocation.
        var common = await fleet.CreateAsync("fleet");
        var former = NewKey();
        await fleet.InviteReaderAsync(common, former);
        await hub.Policies.RevokeAsync(common.Name, former);
        await PublishAsync(hub, common, "prices");
        await fleet.InviteReaderAsync(common, site.Did);

        await ExpectAsync(site, common, "prices");
        await Cluster.CompareAsync(site, 1);
        await site.WaitForCatchUpAsync();
        Assert.Empty(site.Status().PeerWarnings);
        Assert.Empty(hub.Status().PeerWarnings);
        Assert.Equal(0, site.Status().Counters["restarts"]);
    }

    [Fact]
    public async Task Each_join_brings_the_next_offer()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site", o => o with { Bootstrap = [] });
        var topics = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(n => fleet.CreateAsync($"t{n}", site.Did)));

        site.Discover(hub.Address!);

        await Task.WhenAll(topics.Select(topic => JoinedAsync(site, topic)));
        Assert.All(topics, topic => Assert.Equal(topic, site.Find(topic.Name)));
    }

    [Fact]
    public async Task A_join_that_fails_on_a_full_disk_is_repeated_without_a_new_connection()
    {
        using var log = new LoggedWarnings();
        await using var store = new FullStore();
        await using var cluster = new Cluster(onDisk: false) { Logs = log };
        var hub = await cluster.StartHubAsync(new() { CommonTopic = false });
        var site = await cluster.StartAsync("site", _ => FleetNodes.SiteOptions(hub), store);

        await hub.Fleet.AddAsync("oslo", [$"{site.Did}"]);
        await hub.PublishAsync(FleetTopics.Site("oslo"), "hello");

        Assert.Equal(["hello"], await site.ReadTextsAsync(FleetTopics.OwnSite, 1));
        Assert.Single(log.With("could not be joined"));
    }

    [Fact]
    public async Task A_topic_that_was_left_is_not_joined_again_after_a_restart()
    {
        await using var fleet = new HubAndSites(onDisk: true);
        await fleet.StartHubAsync();
        var site = await fleet.StartSiteAsync("site");
        var left = await fleet.CreateAsync("left", site.Did);
        await JoinedAsync(site, left);
        await site.LeaveTopicAsync(left.Name.Value, force: true);
        await fleet.Cluster.StopAsync(site);

        site = await fleet.StartSiteAsync("site");
        await JoinedAsync(site, await fleet.CreateAsync("second", site.Did));
        await JoinedAsync(site, await fleet.CreateAsync("third", site.Did));

        Assert.Null(site.Find(left.Name));
        Assert.Empty(fleet.Log.With("could not be joined"));
        await site.JoinAsync(left);
        await PublishAsync(fleet.Hub, left, "welcome back");
        await ExpectAsync(site, left, "welcome back");
    }

    /// <summary>The site is connected only to the second hub node, which founded nothing.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Both_the_founder_and_the_sender_must_be_listed(bool founder, bool sender)
    {
        await using var fleet = new HubAndSites();
        var first = await fleet.StartHubAsync();
        var second = await fleet.StartHubAsync();
        Did?[] listed = [founder ? first.Did : null, sender ? second.Did : null];
        var site = await fleet.StartSiteAsync("site", o => o with
        {
            Bootstrap = [second.Address!],
            JoinOffersFrom = [.. listed.OfType<Did>()],
            MembersOnly = false,
        });
        var offered = await fleet.CreateAsync("offered", site.Did);
        await UntilAsync(() => site.Status().PeersConnected == 1, "the site is connected");

        // This takes more round trips than the offer, and so ends after it.
        var explicitly = await fleet.CreateAsync("explicit", site.Did);
        await PublishAsync(first, explicitly, "hello");
        await site.JoinAsync(explicitly);
        await ExpectAsync(site, explicitly, "hello");

        await (founder && sender ? JoinedAsync(site, offered) : Task.CompletedTask);
        Assert.Equal(founder && sender, site.Find(offered.Name) is not null);
    }

    [Fact]
    public async Task A_site_joins_a_topic_whose_policy_does_not_fit_one_offer()
    {
        await using var fleet = new HubAndSites();
        var hub = await fleet.StartHubAsync();
        var common = await fleet.CreateAsync("fleet");
        var terms = new TopicInvitation { Writes = false };
        await Task.WhenAll(Enumerable.Range(0, 1200)
            .Select(_ => hub.Policies.InviteAsync(common.Name, NewKey(), terms)));
        await PublishAsync(hub, common, "prices");
        var site = await fleet.StartSiteAsync("site");

        await fleet.InviteReaderAsync(common, site.Did);

        await ExpectAsync(site, common, "prices");
        Assert.Equal(1201, (await site.TopicsAsync()).Max(topic => topic.Policy?.Members.Length));
    }

    [Fact]
    public void A_founding_entry_needs_its_signature_and_the_right_network()
    {
        using var key = P256Signer.Generate();
        var (topic, first) =
            TopicCreation.Of(new(key.Self, 1, "test", ""), key, 1, new("plans", new(), 0), 1);
        var options = new GossipOptions { Network = "test", JoinOffersFrom = [key.Self] };
        var forged = Forge.Resign(first.Entries[0], new byte[64]);

        Assert.Equal(topic, OfferedTopic.Of(new(first.Entries), options, key, 1)?.Topic);
        Assert.Null(OfferedTopic.Of(new([forged]), options, key, 1));
        Assert.Null(OfferedTopic.Of(new(first.Entries), options with { Network = "x" }, key, 1));
    }

    private static Did NewKey()
    {
        using var key = P256Signer.Generate();
        return key.Self;
    }

    /// <summary>Fails the first three joins of an owned topic.</summary>
    private sealed class FullStore() : DelegatingStore(new MemoryStore())
    {
        private int _joins;

        public override Task JoinAsync(
            TopicRef topic, TopicCommit? first, CancellationToken stop) =>
            !topic.Name.IsPublic && Interlocked.Increment(ref _joins) <= 3
                ? Task.FromException(new StoreException(StoreFault.Full, "The disk is full."))
                : base.JoinAsync(topic, first, stop);
    }
}
