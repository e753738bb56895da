using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>Does a node find what happened to its disk, and name it?</summary>
[Slow]
public sealed class VerificationTests
{
    private const int Entries = 20;
    private const int Damaged = 7;

    [Theory]
    [InlineData("header")]
    [InlineData("signature")]
    [InlineData("payloads")]
    public async Task One_changed_byte_is_found_and_named_and_nothing_else_is(string part)
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", null);
        var (log, entry) = await FillAsync(node);
        await cluster.StopAsync(node);
        await FlipAsync(FileOf(cluster, "a"), part switch
        {
            "header" => entry.SignedHeader.HeaderBytes,
            "signature" => entry.SignedHeader.Signature,
            _ => entry.PayloadList,
        });

        var found = await VerifyAsync(await cluster.StartAsync("a", null));
        Assert.Equal((Entries, 1, 0), (found.Entries, found.Damaged, found.Missing));
        var defect = Assert.Single(found.Defects);
        Assert.Equal((log, new SeqRange(Damaged, Damaged)), (defect.Log, defect.Slots));
    }

    [Theory]
    [InlineData("header = x'00'", Entries)] // The topic reads its own head when it starts.
    [InlineData("id = zeroblob(32)")]
    [InlineData("signature = zeroblob(64)")]
    [InlineData("payloads = CAST(replace(payloads, 'payload', 'qayload') AS BLOB)")]
    public async Task A_damaged_entry_is_never_served_and_comes_again_from_a_peer(
        string damage, int seq = Damaged)
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", null);
        var holder = await cluster.StartAsync("b", null, node);
        await FillAsync(node);
        await Cluster.ConvergeAsync(Entries, node, holder);
        var written = await Cluster.ReadAllAsync(node);
        await cluster.StopAsync(holder);
        await cluster.StopAsync(node);
        Edit(FileOf(cluster, "a"), $"UPDATE entries SET {damage} WHERE seq = {seq}");

        node = await cluster.StartAsync("a", null);
        var refusal = await Assert.ThrowsAsync<GossipException>(() => Cluster.ReadAllAsync(node));
        Assert.Equal("store-corrupt", refusal.Code);
        Assert.Equal(refusal.Message, Assert.Single(node.Status().NotReady));
        var newcomer = await cluster.StartAsync("c", null, node);
        await Cluster.ConvergeAsync(Entries - 1, newcomer);

        await cluster.StartAsync("b", null, node);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Status().NotReady.IsEmpty), () => "still damaged");
        Assert.Equal(written, await Cluster.ReadAllAsync(node));
        Assert.True((await VerifyAsync(node)).IsIntact);
    }

    [Fact]
    public async Task Each_of_several_unreadable_entries_is_named()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", null);
        await FillAsync(node);
        await cluster.StopAsync(node);
        Edit(FileOf(cluster, "a"), "UPDATE entries SET header = x'00' WHERE seq IN (1, 8, 9, 20)");

        var found = await VerifyAsync(await cluster.StartAsync("a", null));
        Assert.Equal((Entries, 4, 0), (found.Entries, found.Damaged, found.Missing));
        Assert.Equal([1L, 8, 9, 20], found.Defects.Select(defect => defect.Slots.First));
    }

    [Fact]
    public async Task Lost_entries_are_counted_and_a_peer_that_is_equal_has_them()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var one = await cluster.StartAsync("a", null);
        var other = await cluster.StartAsync("b", null, one);
        await FillAsync(one);
        await Cluster.ConvergeAsync(Entries, one, other);
        await cluster.StopAsync(other);
        Edit(FileOf(cluster, "b"), "DELETE FROM entries WHERE seq IN (5, 6)");
        other = await cluster.StartAsync("b", null, one);
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(other)).Lags.Length == 1, () => "no peer");

        var found = await VerifyAsync(other);
        Assert.Equal((Entries - 2, 0, 2), (found.Entries, found.Damaged, found.Missing));
        Assert.Equal(new SeqRange(1, 1023), Assert.Single(found.Defects).Slots);
        Assert.Equal((one.Did.ToString(), true), Assert.Single(found.Peers) switch
        {
            var peer => (peer.Did, peer.IsEqual),
        });
        Assert.True((await VerifyAsync(one)).IsIntact);
    }

    /// <summary>Policies, erasures, attestations, and ends of logs and keys.</summary>
    [Fact]
    public async Task Whatever_a_node_writes_is_intact()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        using var friend = P256Signer.Generate();
        var plans = await node.Policies.CreateAsync("plans", new(), default);
        await node.Policies.InviteAsync(plans.Name, friend.Self, new(), default);
        await node.Policies.RevokeAsync(plans.Name, friend.Self, default);
        await node.AttestAsync(friend.Self, 0.9, "met in person", default);
        var erased = await Cluster.PublishAsync(node, "a secret");
        await node.EraseAsync(erased.Single().Entry, default);
        await node.EndLogAsync(Cluster.Topic, default);
        await Cluster.PublishAsync(node, "in a new log");
        await node.RotateKeyAsync(default);

        var topics = new List<TopicVerification>();
        await foreach (var found in node.VerifyAsync(null, null, default))
        {
            topics.Add(found);
        }

        topics.RemoveAll(topic => !topic.IsComplete);
        Assert.Equal(3, topics.Count);
        Assert.All(topics, topic => Assert.True(
            topic is { IsIntact: true, Entries: > 1 }, string.Join('\n', topic.Defects)));
    }

    [Fact]
    public async Task A_topic_that_is_not_carried_cannot_be_verified()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var refusal = await Assert.ThrowsAsync<GossipException>(async () =>
        {
            await foreach (var _ in node.VerifyAsync(new("unknown"), null, default))
            {
            }
        });
        Assert.Equal("topic-unknown", refusal.Code);
    }

    private static string FileOf(Cluster cluster, string name) =>
        Path.Combine(cluster.DirectoryOf(name), SqliteStore.FileName);

    /// <summary>Publishes entries one by one; returns the log, and the one to damage.</summary>
    private static async Task<(LogId Log, Entry Entry)> FillAsync(GossipNode node)
    {
        var ids = new List<EntryId>();
        for (var i = 1; i <= Entries; i++)
        {
            ids.Add((await Cluster.PublishAsync(node, $"payload {i}")).Single().Entry);
        }

        var entry = (await node.FindAsync(ids[Damaged - 1], default))!;
        return (entry.Header.Log, entry);
    }

    private static async Task FlipAsync(string file, ReadOnlyMemory<byte> part)
    {
        var bytes = await File.ReadAllBytesAsync(file);
        var at = bytes.AsSpan().IndexOf(part.Span);
        Assert.True(at > 0);
        bytes[at + part.Length - 1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
    }

    private static void Edit(string file, string sql)
    {
        using var session = SqliteSession.OpenWriter(file);
        session.Execute(sql);
    }

    private static async Task<TopicVerification> VerifyAsync(GossipNode node)
    {
        var reports = new List<TopicVerification>();
        await foreach (var found in node.VerifyAsync(Cluster.Topic, null, default))
        {
            reports.Add(found);
        }

        Assert.Equal(reports.Count - 1, reports.FindIndex(report => report.IsComplete));
        return reports[^1];
    }
}
