using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>A damaged file is found, what is intact is saved, and peers bring the rest.</summary>
[Row("E2")]
[Slow]
public sealed class StoreRepairTests
{
    private const int Entries = 60;
    private const int Page = 4096;

    [Theory]
    [InlineData("cut short")]
    [InlineData("a page of zeros")]
    [InlineData("a flipped bit")]
    [InlineData("rows gone")]
    public async Task A_repaired_store_keeps_its_positions_and_becomes_whole(string damage)
    {
        await using var nodes = new Cluster(new());
        var peer = await nodes.StartAsync("peer", null);
        var node = await nodes.StartAsync("node", null, peer);
        for (var i = 1; i <= Entries; i++)
        {
            await Cluster.PublishAsync(i % 3 == 0 ? peer : node, $"entry {i}".PadRight(1000));
        }

        await Cluster.ConvergeAsync(Entries, node, peer);
        var before = await node.ReadAsync(Cluster.Topic, 0, Entries, default);
        var data = nodes.DirectoryOf("node");
        Assert.Equal(new(Entries, 0, null), GossipStoreFile.Verify(data, null, default));
        await nodes.StopAsync(node);

        Damage(GossipStoreFile.In(data), damage);
        Assert.False(GossipStoreFile.Verify(data, null, default) is (_, 0, null));
        var repair = GossipStoreFile.Repair(data, force: false, null, default);
        Assert.InRange(repair.Missing, 1, 15);
        Assert.Equal(
            new(Entries - repair.Missing, 0, null), GossipStoreFile.Verify(data, null, default));

        // Alone, it serves all that is left, and writes on.
        node = await nodes.StartAsync("node", null);
        var left = await node.ReadAsync(Cluster.Topic, 0, Entries, default);
        Assert.Equal(
            repair.Entries, left.Select(e => e with { Missed = null }).Count(before.Contains));
        await Cluster.PublishAsync(node, "after");
        await nodes.StopAsync(node);

        node = await nodes.StartAsync("node", null, peer);
        await Cluster.ConvergeAsync(Entries + 1, node, peer);
        Assert.Empty((await Cluster.StatusAsync(node)).Closures);
        await Cluster.UntilAsync(
            async () => (await Cluster.ReadAllAsync(node)).Distinct().Count() == Entries + 1,
            () => "not all are delivered");
    }

    [Fact]
    public async Task An_invitation_whose_entry_is_lost_still_counts()
    {
        await using var nodes = new Cluster(new());
        var (node, data) = (await nodes.StartAsync("node", null), nodes.DirectoryOf("node"));
        var (_, topic) = await node.Policies.CreateAsync("plans", new(), default);
        await node.Policies.InviteAsync(topic, Protocol.Some.Author(5), new(), default);
        await nodes.StopAsync(node);
        using (var session = SqliteSession.OpenWriter(GossipStoreFile.In(data)))
        {
            session.Execute("DELETE FROM entries WHERE seq = 2");
        }

        Assert.Equal(0, GossipStoreFile.Repair(data, force: false, null, default).Missing);
        Assert.Single((await nodes.StartAsync("node", null)).EntityTopicOf(topic).Policy!.Members);
    }

    private static void Damage(string file, string how)
    {
        var bytes = File.ReadAllBytes(file);
        var middle = bytes.AsSpan().IndexOf("entry 31 "u8);
        switch (how)
        {
            case "cut short":
                bytes = bytes[..^((3 * Page) + 100)];
                break;
            case "a page of zeros":
                Array.Clear(bytes, middle / Page * Page, Page);
                break;
            case "a flipped bit":
                bytes[middle] ^= 1;
                break;
            default:
                using (var session = SqliteSession.OpenWriter(file))
                {
                    session.Execute("DELETE FROM entries WHERE seq IN (1, 7); DELETE FROM logs");
                }

                return;
        }

        File.WriteAllBytes(file, bytes);
    }
}
