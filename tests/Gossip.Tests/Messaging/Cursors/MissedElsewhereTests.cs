using Gossip.Actors;
using Gossip.Actors.Node.Topics.Fitness;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Cursors;

/// <summary>A node was away while its only peer deleted the end of a log.</summary>
[Slow]
public sealed class MissedElsewhereTests : IAsyncLifetime
{
    private const string Topic = "news";

    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_next_message_reports_the_gap_to_earlier_readers_also_after_a_restart()
    {
        var author = await _cluster.StartAsync("author", null);
        var away = await _cluster.StartAsync("away", null, author);
        await author.PublishAsync(Topic, "read");
        var read = await away.SubscribeAsync<string>(Topic, new() { Name = "n" }).FirstAsync();
        await read.AcknowledgeAsync();
        await _cluster.StopAsync(away);
        await MarkAsCaughtUpAsync("away");
        await author.PublishAsync(Topic, "deleted 1");
        await author.PublishAsync(Topic, "deleted 2");
        await author.PurgeTopicAsync(Topic, force: true);
        away = await _cluster.StartAsync("away", null, author);
        await Cluster.UntilAsync(
            async () => (await Cluster.StatusAsync(away)).Position == 3,
            () => "the deleted entries are not given up");
        await _cluster.StopAsync(away);

        away = await _cluster.StartAsync("away", null, author);
        Assert.Equal(0, Assert.Single(await away.SubscriptionsAsync(Cluster.Topic)).Lag);
        var later = await (await away.ResolveStartAsync(Topic, StartAt.Now)).GetCursorAsync();
        await away.PublishAsync(Topic, "next");

        Assert.Equal(2, await CountMissedAsync(new() { Name = "n" }));
        Assert.Equal(2, await CountMissedAsync(new() { Start = StartAt.After(read.Cursor) }));
        Assert.Equal(0, await CountMissedAsync(new() { Start = StartAt.After(later) }));

        async Task<long> CountMissedAsync(SubscribeOptions options) =>
            (await away.SubscribeAsync<string>(Topic, options).FirstAsync()).MissedEntries;
    }

    /// <summary>A node may stop before it has noticed the end of its first catch-up.</summary>
    private async Task MarkAsCaughtUpAsync(string name)
    {
        await using var store = await SqliteStore.OpenAsync(_cluster.DirectoryOf(name), default);
        await new CatchUpMarks(store).WriteAsync([Cluster.Topic], CatchUpMark.None);
    }
}
