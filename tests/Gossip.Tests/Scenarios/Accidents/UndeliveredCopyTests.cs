using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Accidents;

/// <summary>
/// After a fork, the author has republished a message in slot 2 of a new log. The node has received
/// that slot, but not slot 1.
/// </summary>
[Row("G34")]
public sealed class UndeliveredCopyTests : IAsyncLifetime
{
    private const string Topic = "news";

    private readonly Cluster _cluster = new();
    private GossipNode _node = null!;
    private HostilePeer _author = null!;
    private Entry _missing = null!;
    private Entry _copy = null!;

    public async Task InitializeAsync()
    {
        _node = await _cluster.StartAsync("holder", null);
        _author = await HostilePeer.MeetAsync(_node);
        var (forked, next) = (new Forge(_author.Keys), new Forge(_author.Keys, incarnation: 99));
        var original = forked.Write(1, EntryId.None, "original", DateNow);
        await _author.PushAsync(original);
        await Cluster.ConvergeAsync(1, _node);
        await _author.PushAsync(forked.Write(1, EntryId.None, "other branch", DateNow));
        await Cluster.UntilAsync(
            async () => await CountWithdrawnAsync() == 1, () => "nothing is withdrawn");

        var message =
            WithdrawnCopy.Of(original.Payloads[0], new(original.Id, 0), HostilePeer.Topic);
        _missing = next.Write(1, EntryId.None, "first", DateNow);
        _copy = next.Write(2, _missing.Id, EntryFormat.EncodePayloads([message]), DateNow);
        await _author.PushAsync(_copy);
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(_node)).Rows.Any(row => row.Log == next.Log),
            () => "the copy is not stored");
    }

    public async Task DisposeAsync()
    {
        await _author.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_original_stays_listed_and_can_be_republished()
    {
        Assert.Equal(1, await CountWithdrawnAsync());

        Assert.Equal(1, await _node.Withdrawn.RepublishAsync(Topic));

        Assert.Equal(["original"], await Cluster.ReadAllAsync(_node));
        Assert.Equal(0, await CountWithdrawnAsync());
    }

    [Fact]
    public async Task The_gap_is_listed_and_skipping_it_delivers_the_copy()
    {
        var blocked = Assert.Single((await Cluster.StatusAsync(_node)).Blocked);
        Assert.Equal((_copy.Dot, _missing.Dot), (blocked.Entry, blocked.WaitsFor));

        await _node.SkipEntriesAsync(Cluster.Topic, blocked.WaitsFor.Name);

        Assert.Equal(["original"], await Cluster.ReadAllAsync(_node));
        Assert.Empty((await Cluster.StatusAsync(_node)).Blocked);
        Assert.Equal(0, await CountWithdrawnAsync());
    }

    [Fact]
    public async Task The_original_leaves_the_list_when_the_gap_is_filled()
    {
        await _author.PushAsync(_missing);

        await Cluster.UntilAsync(
            async () => await CountWithdrawnAsync() == 0, () => "the original is still listed");
        Assert.Equal(["first", "original"], await Cluster.ReadAllAsync(_node));
        Assert.Empty((await Cluster.StatusAsync(_node)).Blocked);
    }

    private static Header DateNow(Header header) =>
        header with { Time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() };

    private async Task<long> CountWithdrawnAsync() =>
        (await _node.Withdrawn.ListAsync()).Sum(withdrawal => withdrawal.Messages);
}
