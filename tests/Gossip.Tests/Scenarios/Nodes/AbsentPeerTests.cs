using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Node.Frame.Reports;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>What a node lists and logs about peers that come and go.</summary>
[Row("G18")]
[Slow]
public sealed class AbsentPeerTests : IAsyncLifetime
{
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;

    public AbsentPeerTests() => _cluster = new()
    {
        Logs = _log,
        Time = _ => _clock,
        Tune = (name, options) => options with
        {
            NodeName = name.Split('#')[0],
            Listen = name.StartsWith("shop", StringComparison.Ordinal) ? null : options.Listen,
        },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Invited_nodes_stay_listed_through_a_restart_until_revoked_or_removed()
    {
        var hub = await _cluster.StartAsync("hub", null);
        var topic = await hub.Policies.CreateAsync("sales", new());
        var never = (await _cluster.StartAsync("shop 2", null)).Did;
        var began = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        var shop = await VisitAsync(hub, "shop 1%");
        await hub.Policies.InviteAsync(topic.Name, shop, new());
        await hub.Policies.InviteAsync(topic.Name, never, new());
        var before = Assert.Single(hub.Peers(), peer => peer.Did == $"{shop}");
        Assert.InRange(before.LastSeen, began, _clock.GetUtcNow().ToUnixTimeMilliseconds());

        await _cluster.StopAsync(hub);
        _clock.Skipped = TimeSpan.FromDays(100);
        hub = await _cluster.StartAsync("hub", null);

        await ListsAsync(hub, "? away", "shop 1% away");
        Assert.Contains(before, hub.Peers());
        await hub.Policies.RevokeAsync(topic.Name, shop);
        await ListsAsync(hub, "? away");
        hub.RemovePeer($"{never}");
        await _cluster.StopAsync(hub);
        Assert.Empty((await _cluster.StartAsync("hub", null)).Peers());
    }

    [Fact]
    public async Task Other_nodes_leave_the_list_when_they_are_replaced_or_stay_away()
    {
        var hub = await _cluster.StartAsync("hub", null);
        await VisitAsync(hub, "shop");
        await VisitAsync(hub, "pod#1");
        var replacement = await VisitAsync(hub, "pod#2");

        await ListsAsync(hub, "pod away", "shop away");
        Assert.Contains(hub.Peers(), peer => peer.Did == $"{replacement}");
        _clock.Skipped = TimeSpan.FromDays(2);
        Assert.Equal("shop", Assert.Single(hub.Peers()).Name);
        _clock.Skipped = TimeSpan.FromDays(8);
        Assert.Empty(hub.Peers());
    }

    [Fact]
    public async Task A_node_that_restarts_offline_names_its_bootstrap_peer_and_no_other_member()
    {
        var hub = await _cluster.StartAsync("hub", null);
        var shop = await _cluster.StartAsync("shop", null, hub);
        var other = await _cluster.StartAsync("shop 2", null);
        var topic = await hub.Policies.CreateAsync("prices", new());
        await hub.Policies.InviteAsync(topic.Name, other.Did, new());
        await hub.Policies.InviteAsync(topic.Name, shop.Did, new());
        await hub.PublishAsync($"{topic}", "price");
        await shop.SubscribeAsync<string>($"{topic}").FirstAsync();
        await _cluster.StopAsync(shop);
        await _cluster.StopAsync(hub);

        shop = await _cluster.StartAsync("shop", null, hub);

        await ListsAsync(shop, "hub waiting");
        Assert.NotEqual(0, shop.Peers()[0].LastSeen);
    }

    [Fact]
    public async Task The_log_names_peers_and_gives_only_addresses_that_exist()
    {
        var hub = await _cluster.StartAsync("hub", o => o with
        {
            Times = o.Times with { PartitionThreshold = TimeSpan.FromMilliseconds(100) },
        });
        var shop = await _cluster.StartAsync("shop", null, hub);
        await Cluster.CompareAsync(hub, 1);
        await LoggedAsync($"Connected to shop ({shop.Did}).");
        await LoggedAsync($"Connected to hub ({hub.Did}) at {hub.Address}.");

        await _cluster.KillAsync(shop);
        await LoggedAsync($"Disconnected from shop ({shop.Did}): ");
        Assert.Matches(@"for \d+ s\.", await LoggedAsync($"Peer shop ({shop.Did}) has been"));
        await _cluster.StartAsync("shop", null, hub);
        Assert.Matches(@"for \d+ s\.", await LoggedAsync($"Peer shop ({shop.Did}) is in sync"));
    }

    [Fact]
    public async Task The_start_logs_both_addresses_and_no_warning_of_memory_on_purpose()
    {
        await _cluster.StartAsync(
            "hub", o => o with { DataDirectory = null, Advertise = "hub.invalid:7" });

        Assert.Matches(
            @"127\.0\.0\.1:\d+ \(advertised as hub\.invalid:7\)", await LoggedAsync("listens on"));
        Assert.Empty(_log.With("no data directory"));
    }

    [Fact]
    public void Strangers_neither_replace_nor_crowd_out_members_and_invited_nodes()
    {
        var history = new PeerHistory();
        for (byte i = 1; i <= 10; i++)
        {
            history.Update(
                [new(Some.Author(i), 1, "", null) { Name = "same", IsMember = i == 2 }], now: i);
        }

        Assert.True(history.Trim(3, did => did == Some.Author(1)));

        var kept = history.At(11).OrderBy(peer => peer.LastSeen).ToArray();
        Assert.Equal(
            [Some.Author(1), Some.Author(2), Some.Author(9), Some.Author(10)],
            kept.Select(peer => peer.Did));
        Assert.Equal([true, false, true, false], kept.Select(peer => peer.IsReplaced));
    }

    [Fact]
    public void A_damaged_line_of_the_history_loses_only_its_peer()
    {
        using var key = P256Signer.Generate();
        var peer = new RememberedPeer(key.Self) { Name = "a b", Address = "x\n y", LastSeen = 5 };
        var text = PeerHistoryFormat.Write([peer, peer]);

        Assert.Equal([peer], PeerHistoryFormat.Read(text[..^20]));
        Assert.Empty(PeerHistoryFormat.Read(text[1..]));
    }

    private static Task ListsAsync(GossipNode node, params string[] rows) => Cluster.UntilAsync(
        () => Task.FromResult(node.Peers().Select(peer => $"{peer.Name ?? "?"} {peer.State}")
            .Order(StringComparer.Ordinal).SequenceEqual(rows)),
        () => string.Join("; ", node.Peers()));

    /// <summary>Starts a node that connects and then stops cleanly.</summary>
    private async Task<Did> VisitAsync(GossipNode hub, string name)
    {
        var node = await _cluster.StartAsync(name, null, hub);
        await ConnectedAsync(1);
        await Cluster.CompareAsync(hub, 1);
        await _cluster.StopAsync(node);
        await ConnectedAsync(0);
        return node.Did;

        Task ConnectedAsync(int count) => Cluster.UntilAsync(
            () => Task.FromResult(hub.Status().PeersConnected == count), () => $"not {count}");
    }

    private async Task<string> LoggedAsync(string text)
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(_log.With(text).Length > 0), () => $"not logged: {text}");
        return _log.With(text)[0];
    }
}
