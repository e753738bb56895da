using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>Publishes with message ids, on real nodes.</summary>
[Row("G24")]
[Slow]
public sealed class MessageIdTests
{
    private static readonly PublishOptions Order = new() { MessageId = "order-17" };

    [Fact]
    [Quick]
    public async Task A_retry_writes_nothing_at_another_node_also_after_its_restart()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        var first = await a.PublishAsync("news", "paid", Order with { Acks = Acks.Peers(1) });
        await cluster.StopAsync(a);
        await cluster.StopAsync(b);
        b = await cluster.StartAsync("b", null);

        var retry = await b.PublishAsync("news", "paid", Order);
        Assert.Equal((first.Id, first.Position), (retry.Id, retry.Position));
        await RefusedAsync("message-id-conflict", b.PublishAsync("news", "refunded", Order));
        await RefusedAsync(
            "message-id-conflict", b.PublishAsync("news", "paid", Order with { Subject = "x" }));
        Assert.NotEqual(first.Id, (await b.PublishAsync("other", "paid", Order)).Id);
        Assert.Equal(["paid"], await Cluster.ReadAllAsync(b));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_node_learns_of_a_departed_member_only_from_a_member(bool isMember)
    {
        await using var cluster = new Cluster(onDisk: false);
        var departed = await cluster.StartAsync("departed", null);
        var relay = await cluster.StartAsync("relay", null, departed);
        var acknowledged = Order with { Acks = Acks.Peers(1) };
        var first = await departed.PublishAsync("news", "paid", acknowledged);
        await cluster.StopAsync(departed);
        var fresh = await cluster.StartAsync(
            "fresh", o => o with { Members = [isMember ? relay.Did : Some.Author(1)] }, relay);
        await Cluster.ConvergeAsync(1, relay, fresh);

        var retry = await fresh.PublishAsync("news", "paid", Order);

        Assert.Equal(isMember, retry.Id == first.Id);
    }

    [Fact]
    public void A_list_of_members_is_bounded_and_its_invalid_items_are_ignored()
    {
        var frame = KnownMemberList.Encode(
            Enumerable.Range(0, 300).Select(i => KeyValuePair.Create(Some.Author(1), (long)i)));
        Assert.Equal(KnownMemberList.CountMax, KnownMemberList.Decode([.. frame, .. frame]).Count);

        frame[0] = 9;
        var members = KnownMemberList.Decode(frame.AsSpan(..^1));
        Assert.Equal((254, 298, 45), (members.Count, members[0].Value, members[^1].Value));
    }

    [Fact]
    public async Task A_retry_waits_for_peers_although_another_node_wrote_the_message()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        var first = await a.PublishAsync("news", "paid", Order with { Acks = Acks.Peers(1) });
        var once = Order with { Acks = Acks.Peers(1) };
        Assert.Equal([$"{a.Did}"], (await b.PublishAsync("news", "paid", once)).Holders);

        var twice = Order with { Acks = Acks.Peers(2), AcksTimeout = TimeSpan.FromSeconds(0.1) };
        var missing = await Assert.ThrowsAsync<AcknowledgementException>(
            () => b.PublishAsync("news", "paid", twice));
        Assert.Equal(first.Id, Assert.Single(missing.Published).Id);

        await cluster.StopAsync(a);
        await Cluster.UntilAsync(
            async () => b.Status().PeersConnected == 0
                && (await Cluster.StatusAsync(b)).Lags.IsEmpty,
            () => "a is still a peer");
        var waiting = b.PublishAsync("news", "paid", once);
        var c = await cluster.StartAsync("c", null, b);
        Assert.Equal([$"{c.Did}"], (await waiting).Holders);
        Assert.Equal(["paid"], await Cluster.ReadAllAsync(c));
    }

    [Fact]
    public async Task Concurrent_calls_write_once_and_a_batch_adds_only_what_is_new()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var all = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => node.PublishManyAsync("news", ["a", "b"], Order)));
        Assert.Single(all.Select(receipts => receipts[1].Id).Distinct());

        await RefusedAsync(
            "message-id-conflict", node.PublishManyAsync("news", ["a", "x", "y"], Order));
        var longer = await node.PublishManyAsync("news", ["a", "b", "c"], Order);
        Assert.Equal(all[0].Select(r => r.Id), longer.Take(2).Select(r => r.Id));
        Assert.Equal(
            ["a order-17", "b order-17#1", "c order-17#2"],
            await node.SubscribeAsync<string>("news").Take(3)
                .Select(m => $"{m.Value} {m.MessageId}").ToListAsync());

        // A program that sets the header itself is never refused.
        var header = new Dictionary<string, string> { ["message-id"] = "order-17" };
        await node.PublishAsync("news", "d", new PublishOptions { Headers = header });
        Assert.Equal(["a", "b", "c", "d"], await Cluster.ReadAllAsync(node));
        await RefusedAsync(
            "message-id-invalid", node.PublishAsync("news", "e", Order with { MessageId = "" }));
        await RefusedAsync(
            "subject-invalid", node.PublishAsync("news", "e", Order with { Subject = "a.*" }));
    }

    [Fact]
    public async Task After_a_restore_a_retry_waits_for_its_message_to_come_back()
    {
        await using var cluster = new Cluster();
        var peer = await cluster.StartAsync("peer", null);
        var node = await cluster.StartAsync("a", null, peer);
        var (data, backup) = (cluster.DirectoryOf("a"), cluster.DirectoryOf("backup.tar"));
        GossipBackup.Write(data, backup, null, default);
        var first = await node.PublishAsync("news", "paid", Order with { Acks = Acks.Peers(1) });
        await cluster.StopAsync(node);
        await cluster.StopAsync(peer);
        Directory.Delete(data, recursive: true);
        GossipBackup.Restore(backup, data, null, default);

        node = await cluster.StartAsync("a", o => o with
        {
            Times = o.Times with { KeyRecoveryTimeout = TimeSpan.FromMinutes(2) },
        });
        var retry = node.PublishAsync("news", "paid", Order);
        await cluster.StartAsync("peer", null, node);

        Assert.Equal(first.Id, (await retry).Id);
    }

    [Fact]
    public async Task After_the_window_an_id_means_a_new_message()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", null);
        var first = await node.PublishAsync("news", "paid", Order);
        Assert.Equal(first.Id, await RetryAfterAsync(TimeSpan.FromHours(23)));
        Assert.NotEqual(first.Id, await RetryAfterAsync(TimeSpan.FromHours(25)));
        await node.PublishAsync("news", "end");

        Assert.Equal(["paid", "paid", "end"], await ReadToEndAsync(node));

        async Task<string> RetryAfterAsync(TimeSpan time)
        {
            await cluster.StopAsync(node);
            clock.Shift = time;
            node = await cluster.StartAsync("a", null);
            return (await node.PublishAsync("news", "paid", Order)).Id;
        }
    }

    [Fact]
    public async Task A_stranger_that_uses_a_message_id_first_has_no_effect()
    {
        await using var cluster = new Cluster(onDisk: false);
        var stranger = await cluster.StartAsync("stranger", null);
        var member = await cluster.StartAsync(
            "member", o => o with { Members = [Some.Author(1)] }, stranger);
        var refund = new PublishOptions { MessageId = "refund-4", Acks = Acks.Peers(1) };
        var theirs = await stranger.PublishAsync("news", "paid", Order);
        await stranger.PublishAsync("news", "other", refund);

        Assert.NotEqual(theirs.Id, (await member.PublishAsync("news", "paid", Order)).Id);
        await member.PublishAsync("news", "refunded", refund);
        await member.PublishAsync("news", "end");
        string[] all = ["paid", "other", "paid", "refunded", "end"];
        Assert.Equal(all, await ReadToEndAsync(member));

        var rig = new Groups.GroupRig();
        await rig.JoinAsync(member, "member");
        await rig.FinishedAsync(all.Length, member);
        Assert.Equal(all.Order(), rig.Messages.Order());
    }

    [Fact]
    public void A_member_counts_for_a_day_after_its_last_connection_unless_it_returns_as_stranger()
    {
        const long Hour = 3_600_000;
        var (history, peer) = (new MemberHistory(), Some.Author(1));
        history.Renew(peer, Hour);
        Assert.False(history.Includes(peer, 0));

        history.Note(peer, isMember: true, Hour);
        history.Renew(peer, 3 * Hour);
        Assert.True(history.Includes(peer, 27 * Hour));
        Assert.False(history.Includes(peer, (27 * Hour) + 1));

        history.Learn(peer, 4 * Hour, now: 4 * Hour);
        Assert.True(history.Includes(peer, 28 * Hour));

        history.Note(peer, isMember: false, 4 * Hour);
        history.Learn(peer, 5 * Hour, now: 5 * Hour);
        Assert.False(history.Includes(peer, 0));
    }

    /// <summary>Reads up to the message "end".</summary>
    internal static async Task<List<string>> ReadToEndAsync(
        GossipNode node, SubscribeOptions? options = null)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        List<string> texts = [];
        await foreach (var message in node.SubscribeAsync<string>("news", options, deadline.Token))
        {
            texts.Add(message.Value);
            if (message.Value == "end")
            {
                break;
            }
        }

        return texts;
    }

    private static async Task RefusedAsync(string code, Task publish) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<GossipException>(() => publish)).Code);
}
