using System.Diagnostics.Metrics;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Gossip.Tests.Latest.LatestNodes;

namespace Gossip.Tests.Latest;

/// <summary>The calls of a latest-value topic, on real nodes.</summary>
[Row("G30")]
[Slow]
public sealed class LatestValuesTests
{
    [Fact]
    [Quick]
    public async Task Values_are_put_listed_deleted_and_kept_across_a_restart()
    {
        await using var cluster = new Cluster();
        cluster.Messages.Add<Price>("price");
        var node = await cluster.StartAsync("a", null);
        var prices = await node.OpenLatestAsync<Price>(Topic);
        Assert.Empty(await prices.ListAsync());
        foreach (var key in new[] { "b/2", "a/1", "b/1", "b/3", "b/4", "c" })
        {
            await prices.PutAsync(key, new(1));
        }

        await prices.PutAsync("b/1", new(2));
        await prices.DeleteAsync("b/2");
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);

        Assert.Equal(Topic, Assert.Single(node.LatestTopics).Topic);
        prices = await node.OpenLatestAsync<Price>(Topic);
        Assert.Equal(new(2), (await prices.GetAsync("b/1"))!.Value);
        Assert.Null(await prices.GetAsync("b/2"));
        Assert.NotNull(await prices.GetVersionAsync("b/2"));
        Assert.Equal(["b/1", "b/3", "b/4"], (await prices.ListAsync("b/")).Select(v => v.Key));
        Assert.Equal(["b/3"], (await prices.ListAsync("b/", "b/1", 1)).Select(v => v.Key));
        Assert.Empty(await prices.ListAsync("d"));
        Assert.True(await prices.GetStatusAsync() is { Keys: 5, Deletions: 1, Problem: null });
    }

    [Fact]
    public async Task Concurrent_callers_read_their_own_writes_while_snapshots_are_written()
    {
        await using var cluster = new Cluster(onDisk: false) { Tune = Hurried };
        var values = await (await cluster.StartAsync("a", null)).OpenLatestAsync<string>(Topic);

        await Task.WhenAll(Enumerable.Range(0, 16).Select(caller => Task.Run(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await values.PutAsync($"{caller}", $"{i}");
                await (i % 16 == caller ? values.SnapshotAsync() : Task.CompletedTask);
                Assert.Equal($"{i}", (await values.GetAsync($"{caller}"))?.Value);
            }
        })));
    }

    [Fact]
    public async Task A_write_wins_over_what_its_node_has_seen_although_its_clock_is_behind()
    {
        var slow = new ShiftedClock { Shift = TimeSpan.FromHours(-1) };
        await using var cluster = new Cluster { Time = n => n == "b" ? slow : TimeProvider.System };
        var a = await cluster.StartAsync("a", null);
        var first = await a.OpenLatestAsync<string>(Topic);
        var second = await (await cluster.StartAsync("b", null, a)).OpenLatestAsync<string>(Topic);
        await first.PutAsync("k", "early");
        await second.BecomesAsync("k=early");

        await second.PutAsync("k", "late", new() { Acks = Acks.Peers(1) });

        Assert.Equal("k=late", await second.ShowAsync());
        await first.BecomesAsync("k=late");
    }

    [Fact]
    public async Task A_batch_mixes_values_deletions_and_plain_messages_in_order()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var values = await node.OpenLatestAsync<string>(Topic);
        var copied = new Dictionary<string, string>
        {
            [LatestHeaders.Key] = "copied",
            [LatestHeaders.Version] = "1",
        };

        await values.WriteAsync(
        [
            LatestWrite.Put("a", "new") with { Version = 20 },
            LatestWrite.Put("a", "old") with { Version = 10 },
            LatestWrite.WithoutKey(OutgoingMessage.Of("plain") with { Headers = copied }),
            LatestWrite.Put("b", "future") with { Version = KeyedWrite.GivenVersionMax },
            LatestWrite.Delete("b"),
        ]);
        await values.SnapshotAsync();
        await values.PutAsync("c", "last");

        Assert.Equal("a=new c=last", await values.ShowAsync());
        var seen = new List<string>();
        await foreach (var message in node.SubscribeAsync<byte[]>(Topic).Take(6))
        {
            var text = Encoding.UTF8.GetString(message.Value);
            seen.Add(text + (await values.IsCurrentAsync(message) ? "*" : ""));
        }

        Assert.Equal(["new*", "old", "plain", "future", "*", "last*"], seen);
    }

    [Fact]
    public async Task A_retry_with_a_message_id_does_not_overwrite_a_later_value()
    {
        await using var cluster = new Cluster();
        var values = await (await cluster.StartAsync("a", null)).OpenLatestAsync<string>(Topic);
        var first = await values.PutAsync("k", "1", new() { MessageId = "once" });
        await values.PutAsync("k", "2");

        var retry = await values.PutAsync("k", "1", new() { MessageId = "once" });

        Assert.Equal(first.Id, retry.Id);
        Assert.Equal("k=2", await values.ShowAsync());
    }

    [Fact]
    public async Task A_watcher_gets_the_values_and_then_their_changes_until_the_node_stops()
    {
        var time = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => time };
        var node = await cluster.StartAsync("a", null);
        var values = await node.OpenLatestAsync<string>(Topic);
        await values.PutAsync("a/1", "x");
        await using var changes = values.WatchAsync("a/").GetAsyncEnumerator();

        Assert.Equal(("a/1", "x", true), await NextAsync());
        await values.PutAsync("b/1", "other");
        await values.SnapshotAsync();
        await values.PutAsync("a/2", "overtaken");
        await values.PutAsync("a/2", "y", new() { TimeToLive = TimeSpan.FromHours(1) });
        Assert.Equal(("a/2", "y", false), await NextAsync());
        await values.DeleteAsync("a/1");
        Assert.Equal(("a/1", null, false), await NextAsync());
        time.Skip(TimeSpan.FromHours(2));
        Assert.Equal(("a/2", null, false), await NextAsync());
        await cluster.StopAsync(node);
        Assert.False(await changes.MoveNextAsync());

        async Task<(string, string?, bool)> NextAsync()
        {
            Assert.True(await changes.MoveNextAsync());
            return (changes.Current.Key, changes.Current.Current?.Value, changes.Current.IsInitial);
        }
    }

    [Fact]
    public async Task A_value_that_cannot_be_decoded_fails_its_get_and_is_left_out_of_lists()
    {
        await using var cluster = new Cluster();
        cluster.Messages.Add<Price>("price");
        var node = await cluster.StartAsync("a", null);
        var prices = await node.OpenLatestAsync<Price>(Topic);
        await (await node.OpenLatestAsync(Topic)).PutAsync("a", new byte[] { 0xff });
        await prices.PutAsync("b", new(1));

        Assert.Equal(
            "message-type-unknown", await CodeOfAsync(async () => await prices.GetAsync("a")));
        Assert.Equal("b", Assert.Single(await prices.ListAsync(limit: 1)).Key);
    }

    [Fact]
    public async Task Invalid_keys_and_versions_and_new_keys_of_a_full_topic_are_refused()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var values = await node.OpenLatestAsync<string>(Topic);
        var longest = new string('ä', 512);
        foreach (var key in new[] { "", longest + "x", "\ud800" })
        {
            Assert.Equal("latest-key-invalid", await CodeOfAsync(() => values.PutAsync(key, "")));
        }

        LatestWrite[] batch =
            [LatestWrite.Put("a", ""), LatestWrite.Delete("b") with { Version = -1 }];
        Assert.Equal("latest-version-invalid", await CodeOfAsync(() => values.WriteAsync(batch)));
        Assert.Empty(await values.ListAsync());

        node.Latest.Find(node.GetTopic(Cluster.Topic).Id)!.Limit.LiveBytesMax = 2000;
        await values.PutAsync(longest, longest);
        Assert.Equal("latest-full", await CodeOfAsync(() => values.PutAsync("new", "")));
        Assert.Contains(node.TopicWarnings(), text => text.Contains("refuses new keys"));
        await values.PutAsync(longest, "shorter");
        await values.PutAsync("new", "");
    }

    [Fact]
    public async Task A_write_that_loses_says_so()
    {
        await using var cluster = new Cluster();
        var values = await (await cluster.StartAsync("a", null)).OpenLatestAsync<string>(Topic);
        await values.PutAsync("apple", "now");

        var receipts = await values.WriteAsync(
        [
            LatestWrite.Put("apple", "in seconds") with { Version = 1_800_000_000 },
            LatestWrite.Put("pear", "first") with { Version = 5 },
            LatestWrite.Put("pear", "second") with { Version = 5 },
            LatestWrite.Put("plum", "default"),
        ]);

        Assert.Equal([true, true, false, false], receipts.Select(receipt => receipt.IsSuperseded));
    }

    [Fact]
    public async Task Batches_begin_with_all_values_and_tell_unreadable_ones_from_deleted_ones()
    {
        await using var cluster = new Cluster();
        var values = await (await cluster.StartAsync("a", null)).OpenLatestAsync<string>(Topic);
        var notText = new byte[] { 0xFF };
        await values.WriteAsync([LatestWrite.Put("a", "text"), LatestWrite.Put("b", notText)]);
        await using var empty = values.WatchBatchesAsync("none").GetAsyncEnumerator();
        await using var watch = values.WatchBatchesAsync().GetAsyncEnumerator();

        Assert.Empty(await NextAsync(empty));
        Assert.Equal(["a: text", "b: message-unreadable"], await NextAsync(watch));
        await values.WriteAsync([LatestWrite.Put("a", notText), LatestWrite.Delete("b")]);
        Assert.Equal(["a: message-unreadable", "b: deleted"], await NextAsync(watch));

        static async Task<IEnumerable<string>> NextAsync(
            IAsyncEnumerator<IReadOnlyList<LatestChange<string>>> batches)
        {
            Assert.True(await batches.MoveNextAsync());
            return batches.Current.Select(change => $"{change.Key}: "
                + (change.IsDeleted ? "deleted" : change.Error?.Code ?? change.Current!.Value));
        }
    }

    [Fact]
    public async Task Erasures_purges_and_topic_actors_are_refused()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var values = await node.OpenLatestAsync<string>(Topic);
        await values.PutAsync("k", "v");
        await values.SnapshotAsync();
        await node.AttachAsync("orders", "idle", () => new Idle());

        foreach (var (_, entry) in await node.ReadAsync(Cluster.Topic, 0, 2))
        {
            Assert.Equal("erase-refused", await CodeOfAsync(() => node.EraseAsync(entry.Id)));
        }

        Assert.Equal("removal-refused", await CodeOfAsync(() => node.PurgeTopicAsync(Topic, true)));
        const string Conflict = GossipErrorCodes.LatestTopicConflict;
        Assert.Equal(Conflict, await CodeOfAsync(() => node.OpenLatestAsync("orders")));
        Assert.Equal(
            Conflict, await CodeOfAsync(() => node.AttachAsync(Topic, "idle", () => new Idle())));
        await node.EraseAsync(EntryOf(await node.PublishAsync(Topic, "without a key")));
        Assert.Equal("k=v", await values.ShowAsync());
    }

    [Fact]
    public async Task Removing_the_hold_or_leaving_the_topic_opts_out()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", o => o with { LatestTopics = [Cluster.Topic] });
        var left = await node.OpenLatestAsync<string>("left");
        await left.PutAsync("k", "v");
        Assert.Equal(["left", Topic], node.LatestTopics.Select(status => status.Topic));
        var hold = Assert.Single(await node.SubscriptionsAsync(Cluster.Topic));

        await node.UnsubscribeAsync(Cluster.Topic, hold.Name);
        await node.LeaveTopicAsync("left", force: true);

        Assert.Empty(node.LatestTopics);
        Assert.Equal("topic-unknown", await CodeOfAsync(() => left.PutAsync("k", "v")));
        Assert.Empty(await (await node.OpenLatestAsync("left")).ListAsync());
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        Assert.Equal(["left"], node.LatestTopics.Select(status => status.Topic));
    }

    [Fact]
    public async Task A_subscription_with_the_name_of_the_hold_does_not_opt_in()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await node.SubscribeAsync(Cluster.Topic, "latest/values", CancellationToken.None);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);

        Assert.Single(await node.SubscriptionsAsync(Cluster.Topic));
        Assert.Empty(node.LatestTopics);
    }

    [Fact]
    public async Task The_values_can_be_injected_and_have_metrics()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(
            new GossipOptions { Listen = null, Cluster = false, AllowInMemory = true })
            .AddMessage<Price>("price").AddLatest<Price>("prices").AddLatest<Price>("offers");
        using var host = builder.Build();
        var prices = host.Services.GetRequiredKeyedService<ILatestValues<Price>>("prices");
        var offers = host.Services.GetRequiredKeyedService<ILatestValues<Price>>("offers");
        await host.StartAsync();

        await prices.PutAsync("tea", new(3));

        Assert.Equal(new(3), (await prices.GetAsync("tea"))!.Value);
        Assert.Null(await offers.GetAsync("tea"));
        var node = host.Services.GetRequiredService<GossipNode>();
        Assert.Equal(["offers 0", "prices 1"], Measure(node, "gossip.latest.keys"));
        await host.StopAsync();
    }

    private static List<string> Measure(GossipNode node, string name)
    {
        var series = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == node && instrument.Name == name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (_, value, tags, _) => series.Add($"{tags[0].Value} {value}"));
        listener.Start();
        listener.RecordObservableInstruments();
        return series;
    }

    public sealed record Price(int Cents);

    private sealed class Idle : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            Task.CompletedTask;
    }
}
