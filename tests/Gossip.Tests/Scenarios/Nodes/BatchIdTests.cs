using Gossip.Actors;

namespace Gossip.Tests.Nodes;

/// <summary>A message id that is used with another number of messages, or with a suffix.</summary>
[Row("G24")]
public sealed class BatchIdTests : IAsyncLifetime
{
    private readonly LoggedWarnings _log = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    private string[] Warnings => _log.With("Check a publish");

    public async Task InitializeAsync()
    {
        _cluster = new(onDisk: false) { Logs = _log };
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_longer_or_a_shorter_batch_gets_a_warning_and_an_equal_one_does_not()
    {
        await PublishAsync("x", "a", "b");
        await PublishAsync("x", "a", "b");
        Assert.Empty(Warnings);

        await PublishAsync("x", "a", "b", "c");
        Assert.Single(_log.With("already published some of these messages"));
        await PublishAsync("x", "a");
        Assert.Single(_log.With("a longer batch"));
        Assert.Equal(["a", "b", "c"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task A_warning_that_every_call_gets_is_logged_once()
    {
        List<string> returned = [];
        var options = new PublishOptions { MessageId = "x", OnWarning = returned.Add };
        for (var count = 1; count <= 4; count++)
        {
            await _node.PublishManyAsync("news", Enumerable.Repeat("a", count), options);
        }

        Assert.Equal(3, returned.Count);
        Assert.Single(Warnings);
    }

    [Theory]
    [InlineData("x#1", "b")]
    [InlineData("x#2", "c")]
    public async Task A_message_is_not_taken_for_a_part_of_a_batch(string id, string text)
    {
        await PublishAsync("x", "a", "b", "c");

        await RefusedAsync(PublishAsync(id, text));
    }

    [Fact]
    public async Task A_part_of_a_batch_is_not_taken_for_an_earlier_message()
    {
        await PublishAsync("x#1", "b");

        await RefusedAsync(PublishAsync("x", "a", "b"));

        Assert.Equal(["b"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task Where_the_origin_of_an_id_is_unknown_the_call_gets_a_warning()
    {
        await PublishAsync("x", "a");
        await PublishAsync("x", "a", "b");

        await PublishAsync("x#1", "b");

        Assert.Single(_log.With("may be part of a batch"));
    }

    [Fact]
    public async Task A_callers_ids_with_a_number_sign_can_be_retried()
    {
        string[] ids = ["first", "x", "x#1", "x#2", "order#17", "x#01", "#1"];

        var receipts = await Task.WhenAll(ids.Select(id => PublishAsync(id, id)));
        var retries = await Task.WhenAll(ids.Select(id => PublishAsync(id, id)));

        Assert.Equal(receipts.Select(r => r[0].Id), retries.Select(r => r[0].Id));
        Assert.Equal(ids.Order(), (await Cluster.ReadAllAsync(_node)).Order());
    }

    private static async Task RefusedAsync(Task publish) => Assert.Equal(
        "message-id-conflict", (await Assert.ThrowsAsync<GossipException>(() => publish)).Code);

    private Task<IReadOnlyList<PublishReceipt>> PublishAsync(string id, params string[] texts) =>
        _node.PublishManyAsync("news", texts, new PublishOptions { MessageId = id });
}
