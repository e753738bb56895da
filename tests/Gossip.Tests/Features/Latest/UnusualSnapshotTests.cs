using Gossip.Actors;
using Gossip.Actors.Features.Latest.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Latest.LatestNodes;

namespace Gossip.Tests.Latest;

/// <summary>Real nodes meet snapshots that are unfinished, false, malformed or withdrawn.</summary>
[Row("G30")]
[Slow]
public sealed class UnusualSnapshotTests
{
    [Fact]
    public async Task A_half_received_snapshot_never_counts_once_another_has_covered_it()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("peer", null, node);
        var values = await node.OpenLatestAsync<string>(Topic);
        var parts = EmptySnapshotUpTo(await DotOfAsync(node, await values.PutAsync("k", "v")));

        await SendAsync(peer, parts[0]);
        Assert.True(await values.GetStatusAsync() is { Keys: 1, Snapshots: 0 });
        await values.SnapshotAsync();
        await SendAsync(peer, parts[1..]);

        Assert.True(await values.GetStatusAsync() is { Keys: 1, Snapshots: 1, Malformed: 0 });
        Assert.Equal("k=v", await ShowAfterRestartAsync(cluster, node));
    }

    [Fact]
    public async Task A_snapshot_of_future_slots_does_not_count_and_is_replaced_for_good()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("peer", null, node);
        var values = await node.OpenLatestAsync<string>(Topic);
        var first = await values.PutAsync("k", "v");

        await SendAsync(peer, EmptySnapshotUpTo(await DotOfAsync(node, first) with { Seq = 3 }));
        Assert.True(await values.GetStatusAsync() is { Keys: 1, Snapshots: 0 });
        await values.SnapshotAsync();
        await values.PutAsync("third", "3");
        await UntilDeletedAsync(node, first);

        // The false snapshot stays as the last entry of its log, and now covers the true one.
        Assert.Equal("k=v third=3", await values.ShowAsync());
        Assert.Equal("k=v third=3", await ShowAfterRestartAsync(cluster, node));
    }

    [Fact]
    public async Task Malformed_writes_and_snapshots_are_counted_and_harm_nothing_else()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("peer", null, node);
        var values = await node.OpenLatestAsync<string>(Topic);
        await values.PutAsync("k", "v");
        var own = await DotOfAsync(peer, await peer.PublishAsync(Topic, "plain"));

        await SendAsync(peer,
        [
            Write("", "1"), Write(new('k', 1025), "1"), Write("k", "-1"), Write("k", "soon"),
            Write("k", "99999999999999999999"), new(default, [new(LatestHeaders.Key, "k")]),
            Part("1/1/1", [1, 0, 0]), Part("1/0/5000", [1]), Part("x", []),
            .. EmptySnapshotUpTo(own with { Seq = 2 }),
            Write("valid", "1"),
        ]);
        foreach (var content in new byte[][] { [2, 0, 0], [1, 0, 0, 0], [1, 0, 9] })
        {
            await SendAsync(peer, Part("2/0/1", content));
        }

        Assert.Equal("k=v valid=x", await values.ShowAsync());
        Assert.True(await values.GetStatusAsync() is { Malformed: 13, Problem: null });

        static Payload Write(string key, string version) => new(
            "x"u8.ToArray(), [new(LatestHeaders.Key, key), new(LatestHeaders.Version, version)]);
    }

    [Fact]
    public async Task Only_one_snapshot_begins_in_an_entry_and_a_node_writes_no_more()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var peer = await cluster.StartAsync("peer", null, node);
        var values = await node.OpenLatestAsync<string>(Topic);
        await values.PutAsync("k", "v");

        await SendAsync(peer, [.. Enumerable.Repeat(Part("1/0/1", [1, 0, 0]), 200)]);
        Assert.True(await values.GetStatusAsync() is { Keys: 1, Snapshots: 1, Malformed: 199 });

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => values.SnapshotAsync()));
        Assert.True(await values.GetStatusAsync() is { Keys: 1, Snapshots: 1, Malformed: 199 });
    }

    [Fact]
    public async Task A_writer_replaces_a_withdrawn_snapshot_on_which_it_depends()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var (topic, owner, node) = await WithdrawSnapshotAsync(cluster, mayWrite: true);
        var values = await node.OpenLatestAsync<string>(topic);

        await values.UntilAsync(status => status is { SnapshotsWritten: 1, Problem: null });

        // The new snapshot covers a log of which the owner has never accepted an entry.
        Assert.Equal("a=1 b=2 revoked=3", await values.ShowAsync());
        await (await owner.OpenLatestAsync<string>(topic)).BecomesAsync("a=1 b=2 revoked=3");
    }

    [Fact]
    public async Task A_reader_keeps_a_withdrawn_snapshot_until_a_valid_one_covers_its_entries()
    {
        await using var cluster = new Cluster { Tune = Hurried };
        var (topic, owner, node) = await WithdrawSnapshotAsync(cluster, mayWrite: false);
        var values = await node.OpenLatestAsync<string>(topic);
        await values.UntilAsync(status => status.Problem?.Contains("withdrawn") == true);
        await cluster.StopAsync(node);

        values = await (await cluster.StartAsync("a", null, owner)).OpenLatestAsync<string>(topic);
        Assert.Equal("a=1 b=2 revoked=3", await values.ShowAsync());
        await (await owner.OpenLatestAsync(topic)).SnapshotAsync();

        await values.BecomesAsync("a=1 b=2");
        Assert.Null((await values.GetStatusAsync()).Problem);
    }

    /// <summary>
    /// While the owner is away, node "a" deletes an entry because of a snapshot. The owner then
    /// revokes the author of that snapshot.
    /// </summary>
    private static async Task<(string Topic, GossipNode Owner, GossipNode Node)>
        WithdrawSnapshotAsync(Cluster cluster, bool mayWrite)
    {
        var owner = await cluster.StartAsync("owner", null);
        var author = await cluster.StartAsync("author", null, owner);
        var node = await cluster.StartAsync("a", null, owner, author);
        var topic = await owner.Policies.CreateAsync("prices", new());
        await owner.Policies.InviteAsync(topic.Name, author.Did, new());
        await owner.Policies.InviteAsync(topic.Name, node.Did, new() { Writes = mayWrite });
        var all = await Task.WhenAll(
            new[] { owner, author, node }.Select(n => n.OpenLatestAsync<string>($"{topic}")));
        var first = await all[0].PutAsync("a", "1");
        await all[0].PutAsync("b", "2");
        await Task.WhenAll(all.Select(values => values.BecomesAsync("a=1 b=2")));
        await cluster.StopAsync(owner);

        await all[1].PutAsync("revoked", "3");
        await all[1].SnapshotAsync();
        await UntilDeletedAsync(node, first);
        await cluster.StopAsync(author);
        await cluster.StopAsync(node);

        owner = await cluster.StartAsync("owner", null);
        await owner.Policies.RevokeAsync(topic.Name, author.Did);
        return ($"{topic}", owner, await cluster.StartAsync("a", null, owner));
    }

    /// <summary>Returns the parts of a snapshot that would void every write up to a slot.</summary>
    private static Payload[] EmptySnapshotUpTo(Dot last)
    {
        var empty = new SnapshotContent(VectorClock.Zero.With(last.Log, last.Seq), []);
        return [.. SnapshotPart.Split(empty, id: 7, bytesEach: 50).Parts];
    }

    private static Payload Part(string label, byte[] data) =>
        new(data, [new(SnapshotPart.Header, label)]);

    private static async Task<Dot> DotOfAsync(GossipNode node, PublishReceipt write) =>
        (await node.FindAsync(EntryOf(write)))!.Dot;

    private static async Task SendAsync(GossipNode peer, params Payload[] payloads) =>
        await peer.PublishAsync(
            Cluster.Topic, [.. payloads], new PublishOptions { Acks = Acks.Peers(1) });

    private static async Task<string> ShowAfterRestartAsync(Cluster cluster, GossipNode node)
    {
        await cluster.StopAsync(node);
        var restarted = await cluster.StartAsync("a", null);
        return await (await restarted.OpenLatestAsync<string>(Topic)).ShowAsync();
    }
}
