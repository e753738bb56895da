using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;
using Gossip.Actors.Transport;
using Gossip.Tests;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Nodes.HubAndSites;

namespace Gossip.Adversary.Tests;

/// <summary>
/// A site that knows the ids of another site's topic and messages, and ignores the rules. The hub
/// exchanges addresses here, unlike with its preset, so that it has some to withhold.
/// </summary>
[Slow]
public sealed class HostileSiteTests : IAsyncLifetime
{
    private const string Group = "sales";

    private static readonly ConsumerGroupOptions AtOnce =
        new() { JoinTimeout = TimeSpan.Zero, LeaveTimeout = TimeSpan.Zero, MaxAttempts = 1 };

    private readonly P256Signer _key = P256Signer.Generate();
    private GossipNode _victim = null!;
    private TopicRef _own;
    private TopicRef _other;
    private TopicRef _common;
    private Receipt _secret = null!;
    private Receipt _prices = null!;

    private HubAndSites Fleet { get; } = new();

    private GossipNode Hub => Fleet.Hub;

    private TopicId[] Forbidden =>
    [
        _other.Id, HostilePeer.Topic, new GroupId(_other.Id, Group).DeadLetterTopic(false).Id,
        new GroupId(_own.Id, Group).DeadLetterTopic(false).Id,
    ];

    public async Task InitializeAsync()
    {
        await Fleet.StartHubAsync(
            o => o with { Discovery = o.Discovery with { Exchange = true } });
        _victim = await Fleet.StartSiteAsync("victim");
        _own = await Fleet.CreateAsync("site/hostile", _key.Self);
        _other = await Fleet.CreateAsync("site/victim", _victim.Did);
        _common = await Fleet.CreateAsync("fleet");
        await Fleet.InviteReaderAsync(_common, _key.Self);
        await Fleet.InviteReaderAsync(_common, _victim.Did);
        await JoinedAsync(_victim, _other);
        _secret = await PublishAsync(_victim, _other, "secret");
        _prices = await PublishAsync(Hub, _common, "prices");
        await PublishAsync(Hub, _own, "command");
        await ExpectAsync(_victim, _common, "prices");
        foreach (var topic in new[] { _own, _other })
        {
            await Hub.Groups.JoinAsync<byte[]>(
                topic.Name.Value, Group, (_, _) => throw new FormatException("internal"), AtOnce);
        }

        await UntilAsync(() => Hub.Groups.List().Sum(g => g.DeadLetters) == 2, "dead letters");
    }

    public async Task DisposeAsync()
    {
        await Fleet.DisposeAsync();
        _key.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_request_reveals_another_site_or_any_dead_letters(bool asksHub)
    {
        await using var peer = await MeetAsync(asksHub ? Hub : _victim);
        foreach (var topic in Forbidden)
        {
            await RequestEverythingAsync(peer, topic, _secret);
        }

        // The same requests are answered for the common topic, after those above.
        await RequestEverythingAsync(peer, _common.Id, _prices);
        await peer.SayAsync(
            new GossipMessage.PeersRequest(0, false),
            new GossipMessage.AntiEntropy(1, true, RoundStep.Summary, default, []));
        await peer.HearAsync<GossipMessage.PullResponse>(page => page.Entries.Length == 1);
        await peer.HearAsync<GossipMessage.EntryReport>(report => report.Trace.IsHeld);
        await peer.HearAsync<GossipMessage.AntiEntropy>(step => step.Step == RoundStep.Digests);
        await PublishAsync(_victim, _other, "later");
        await ExpectAsync(Hub, _other, "secret", "later");
        await peer.FlushAsync();

        Assert.Empty(peer.Heard.SelectMany(m => TopicsIn(m, peer.Names!)).Intersect(Forbidden));
        Assert.DoesNotContain(peer.Heard, message => message is GossipMessage.GroupReport
            or GossipMessage.PeersResponse or GossipMessage.Hello { HasGroups: true });
    }

    [Fact]
    public async Task The_common_topic_reveals_neither_entries_nor_the_state_of_another_site()
    {
        await using var peer = await MeetAsync(Hub);

        await RequestEverythingAsync(peer, _common.Id, _secret);
        await peer.SayAsync(
            new GossipMessage.EntryQuery(_common.Id, 2, _prices.Entry, null, _victim.Did));

        var page = await peer.HearAsync<GossipMessage.PullResponse>();
        var entry = await peer.HearAsync<GossipMessage.EntryReport>(r => r.Request == 1);
        var site = await peer.HearAsync<GossipMessage.EntryReport>(r => r.Request == 2);
        Assert.Empty(page.Entries);
        Assert.Empty(page.Headers);
        Assert.Equal(EntryState.Unknown, entry.Trace.State);
        Assert.Equal(EntryState.NotConnected, site.Trace.State);
    }

    [Fact]
    public async Task The_status_of_a_group_is_refused_unread()
    {
        await using var peer = await MeetAsync(Hub);

        await peer.SayAsync(
            new GossipMessage.Subscribe(peer.Names!.TokenOf(_own.Id)),
            new GossipMessage.GroupReport(_own.Id, new byte[8], new byte[64], TimeSpan.Zero));
        await peer.FlushAsync();

        Assert.Equal(1, Hub.Status().Counters["refused.access-refused"]);
    }

    [Fact]
    public async Task A_site_cannot_reset_or_add_groups_on_the_hub()
    {
        var site = await Fleet.StartSiteAsync("site", o => o with { GroupsMembersOnly = false });
        await Hub.Policies.InviteAsync(_own.Name, site.Did, new());
        await ExpectAsync(site, _own, "command");
        await Cluster.CompareAsync(site, 1);

        await site.Groups.JoinAsync(_own.Name.Value, Group, AtOnce);
        await site.Groups.JoinAsync(_own.Name.Value, "another", AtOnce);
        await site.Groups.ResetAsync(_own.Name.Value, Group, StartAt.Beginning);
        await Cluster.CompareAsync(site, 1);

        Assert.All(Hub.Groups.List(), group =>
            Assert.Equal((Group, 1, 1L), (group.Name, group.Workers.Count, group.DeadLetters)));
    }

    [Fact]
    public async Task A_site_cannot_make_another_node_join_a_topic()
    {
        var (topic, first) = TopicCreation.Of(
            new(_key.Self, 1, "test", ""), _key, 1, new("site/victim", new(), 0), 1);
        foreach (var node in new[] { Hub, _victim })
        {
            await using var peer = await MeetAsync(node);

            await peer.SayAsync(new GossipMessage.PolicyOffer(first.Entries));
            await peer.FlushAsync();
            await Cluster.CompareAsync(_victim, 1);

            Assert.Null(node.Find(topic.Name));
        }
    }

    [Fact]
    public async Task An_unknown_key_is_refused_by_the_hub_and_by_a_site()
    {
        await Assert.ThrowsAsync<TransportException>(() => HostilePeer.ConnectAsync(Hub));
        await Assert.ThrowsAsync<TransportException>(() => HostilePeer.ConnectAsync(_victim));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_removed_site_is_disconnected_even_if_it_delays_its_hello(bool delays)
    {
        await using var peer =
            await (delays ? HostilePeer.ConnectAsync(Hub, _key) : MeetAsync(Hub));

        await Hub.Policies.RevokeAsync(_own.Name, _key.Self);
        await Hub.Policies.RevokeAsync(_common.Name, _key.Self);
        if (delays)
        {
            peer.Listen();
            await peer.SayAsync(peer.Hello());
        }

        Assert.Equal(GoodbyeCode.Leaving, await peer.EndAsync());
        await Assert.ThrowsAsync<TransportException>(() => HostilePeer.ConnectAsync(Hub, _key));
    }

    private static Task RequestEverythingAsync(HostilePeer peer, TopicId topic, Receipt entry) =>
        peer.SayAsync(
            new GossipMessage.Subscribe(peer.Names!.TokenOf(topic)),
            new GossipMessage.Graft(topic),
            new GossipMessage.PullRequest(
                topic, 1, [new(entry.Dot.Log, IntervalSet.UpTo(1), [1], false)]),
            new GossipMessage.ErasureRequest(topic, 1, null, 0, []),
            new GossipMessage.EntryQuery(topic, 1, entry.Entry, null, null));

    private static IEnumerable<TopicId> TopicsIn(GossipMessage message, TopicTokens names) =>
        message switch
        {
            GossipMessage.Subscribe(var token) when names.TryResolve(token, out var id) => [id],
            GossipMessage.AntiEntropy step => step.Topics.Select(digest => digest.Topic),
            _ when message.GetType().GetProperty("Topic")?.GetValue(message) is TopicId id => [id],
            _ => [],
        };

    /// <summary>Claims every ability, and can decode what is said about every topic.</summary>
    private async Task<HostilePeer> MeetAsync(GossipNode node)
    {
        var peer = await HostilePeer.ConnectAsync(node, _key);
        peer.KnownTopics = [.. Forbidden, _own.Id, _common.Id];
        peer.Listen();
        await peer.SayAsync(peer.Hello() with
        {
            HasGroups = true,
            Level = ProtocolLimits.Level,
            ExchangesPeers = true,
        });
        await peer.HearAsync<GossipMessage.Subscribe>();
        return peer;
    }
}
