using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests.Nodes;
using static Gossip.Tests.Erasing.Customers;

namespace Gossip.Tests.Erasing;

/// <summary>Erasing messages and keys on nodes with disks.</summary>
[Row("G57")]
[Slow]
public sealed class KeyErasureTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public async Task A_key_is_gone_from_all_disks_and_the_others_keep_their_places(int padding)
    {
        var shop = await StartAsync("shop");
        var (online, offline) = (await StartAsync("online", shop), await StartAsync("off", shop));
        var large = $"eve-{new string('x', padding)}";
        var first = await PublishAsync(shop, "bob-1", "ann-secret-1", large, "ann-secret-2");
        await PublishAsync(shop, "ann-secret-3");
        var last = await PublishAsync(shop, "ann-secret-4", "bob-2");
        await Cluster.ConvergeAsync(7, shop, online, offline);
        await _cluster.StopAsync(offline);

        Assert.Equal(new("news", 4, 0, 0), await shop.EraseAsync(Topic, "ann"));

        Assert.Equal(new("news", 0, 0, 0), await shop.EraseAsync(Topic, "ann"));
        GossipNode[] nodes =
            [shop, online, await StartAsync("off", online), await StartAsync("new", online)];
        foreach (var node in nodes)
        {
            await UntilStoredAsync(node, "bob-1", large, "bob-2");
            Assert.Equal(
                [first[0].Id, first[2].Id, last[1].Id], (await ReadAsync(node)).Select(m => m.Id));
            Assert.Equal(["bob-1", large, "bob-2"], await Cluster.ReadAllAsync(node));
        }

        await Cluster.ConvergeAsync(3, nodes);
        await Cluster.CompareAsync(online, peers: 3);
        await AssertGoneAsync("ann-secret", nodes);
    }

    [Fact]
    public async Task One_message_of_concurrent_callers_is_erased_without_the_others()
    {
        var node = await StartAsync("shop");
        var receipts = await Task.WhenAll(
            Enumerable.Range(0, 64).Select(i => node.PublishAsync(Topic, $"caller-{i}")));
        var shared = receipts.GroupBy(receipt => receipt.Position.Position).MaxBy(g => g.Count())!
            .ToList();
        shared = shared.Count > 2 ? shared : [.. await PublishAsync(node, "a", "b", "c")];
        var before = await ReadAsync(node);

        var bare = await Assert.ThrowsAsync<GossipException>(
            () => node.EraseAsync(EntryId.Parse(shared[0].Id.Split(':')[0])));
        await Task.WhenAll(shared.Skip(1).Select(receipt => node.EraseAsync(receipt.Id)));

        Assert.Equal("force-required", bare.Code);
        Assert.Equal(
            before.Select(message => message.Id).Except(shared.Skip(1).Select(each => each.Id)),
            (await ReadAsync(node)).Select(message => message.Id));
        await node.EraseAsync(shared[0].Id);
        Assert.True((await node.FindAsync(MessageOrigin.EntryOf(shared[0].Id)!.Value))!.IsErased);
    }

    [Theory]
    [InlineData("", "entry-invalid")]
    [InlineData(":-1", "entry-invalid")]
    [InlineData(":2", "entry-unknown")]
    public async Task A_wrong_id_erases_nothing(string suffix, string code)
    {
        var node = await StartAsync("shop");
        var id = (await PublishAsync(node, "ann-1", "bob-1"))[0].Id.Split(':')[0] + suffix;

        var refusal = await Assert.ThrowsAsync<GossipException>(() => node.EraseAsync(id));

        Assert.Equal(code, refusal.Code);
        Assert.Equal(2, (await ReadAsync(node)).Count);
    }

    [Fact]
    public async Task The_messages_of_another_author_are_listed_and_the_call_fails()
    {
        var shop = await StartAsync("shop");
        var other = await StartAsync("other", shop);
        await PublishAsync(shop, "ann-1", "bob-1");
        await UntilStoredAsync(other, "ann-1", "bob-1");
        var foreign = await PublishAsync(other, "ann-2", "bob-2");
        await Cluster.ConvergeAsync(4, shop, other);

        var error = await Assert.ThrowsAsync<GossipException>(
            () => shop.EraseAsync(Topic, "ann"));

        Assert.Equal("erase-incomplete", error.Code);
        Assert.Contains(foreign[0].Id, error.Message, StringComparison.Ordinal);
        Assert.Contains($"{other.Did}", error.Message, StringComparison.Ordinal);
        await UntilStoredAsync(other, "bob-1", "ann-2", "bob-2");
        Assert.Equal(1, (await other.EraseAsync(Topic, "ann")).Messages);
        await UntilStoredAsync(shop, "bob-1", "bob-2");
    }

    [Fact]
    public async Task A_worker_passes_over_messages_that_are_erased_after_it_has_read_them()
    {
        var node = await StartAsync("shop");
        await PublishAsync(node, "bob-1", "ann-1", "bob-2", "ann-2", "bob-3");
        List<string> handled = [];

        await using var worker = await node.Groups.JoinAsync<string>(
            Topic, "billing",
            async (message, stop) =>
            {
                handled.Add(message.Value);
                if (handled.Count == 1)
                {
                    await node.EraseAsync(Topic, "ann", cancellationToken: stop);
                }
            },
            new() { MaxConcurrency = 1 });
        await node.Groups.WaitUntilIdleAsync(Topic, "billing");

        Assert.Equal(["bob-1", "bob-2", "bob-3"], handled.Where((m, i) => i > 0 || m[0] == 'b'));
        Assert.Equal(0, (await node.Groups.FindAsync(Topic, "billing"))!.Lag);
    }

    [Fact]
    public async Task A_reader_of_entries_that_resumes_inside_one_skips_no_message()
    {
        var node = await StartAsync("shop");
        var position = (await PublishAsync(node, "ann-1", "bob-1", "bob-2"))[0].Position.Position;
        var subscription = await node.SubscribeAsync(Cluster.Topic, "raw");
        await subscription.ResetAsync(position, index: 1);
        await node.EraseAsync(Topic, "ann");

        var skipped = subscription.AcknowledgedPayloads;
        var entry = await subscription.ReadAsync().FirstAsync();

        var next = entry.Payloads[skipped];
        Assert.Equal("bob-2", Encoding.UTF8.GetString(next.Data.Span));
    }

    [Fact]
    public async Task The_node_that_has_written_a_dead_letter_erases_it_with_its_message()
    {
        var shop = await StartAsync("shop");
        var billing = await StartAsync("billing", shop);
        await StartFailingAsync(billing);
        await PublishAsync(shop, "ann-secret-bad", "bob-bad");
        await UntilLettersAsync(shop, 2);

        await Cluster.UntilAsync(IsErasedAsync, () => "A dead letter remains.");

        await UntilLettersAsync(billing, 1);
        var letter = await shop.Groups.ReadDeadLettersAsync(Topic, "billing").SingleAsync();
        Assert.Equal("bob", letter.PartitionKey);
        await AssertGoneAsync("ann-secret", shop, billing);

        // On a slow machine, the call can give up before the other node has erased its letter.
        async Task<bool> IsErasedAsync() =>
            await Record.ExceptionAsync(() => shop.EraseAsync(Topic, "ann")) is null;
    }

    [Fact]
    public async Task A_node_that_was_offline_erases_its_dead_letters_when_it_returns()
    {
        var shop = await StartAsync("shop");
        var billing = await StartAsync("billing", shop);
        await StartFailingAsync(billing);
        var receipts = await PublishAsync(shop, "ann-secret-bad", "bob-bad");
        await UntilLettersAsync(shop, 2);
        await _cluster.StopAsync(billing);

        await shop.EraseAsync(receipts[0].Id);
        billing = await StartAsync("billing", shop);

        await UntilLettersAsync(shop, 1);
        await AssertGoneAsync("ann-secret", shop, billing);
    }

    [Fact]
    public async Task A_dead_letter_whose_message_was_deleted_is_erased_by_its_key()
    {
        var node = await StartAsync("shop");
        await StartFailingAsync(node);
        await PublishAsync(node, "ann-secret-bad", "bob-bad");
        await UntilLettersAsync(node, 2);
        await node.Groups.WaitUntilIdleAsync(Topic, "billing");
        await node.PurgeTopicAsync(Topic, force: true);

        Assert.Equal(new("news", 0, 0, 1), await node.EraseAsync(Topic, "ann"));

        await UntilLettersAsync(node, 1);
        await AssertGoneAsync("ann-secret", node);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delayed_messages_are_canceled_and_erased_also_in_snapshots(bool hasSnapshot)
    {
        var node = await _cluster.StartAsync(
            "shop", options => options with { Retention = Holds.HoldRig.Eager });
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1) };
        await node.PublishAsync(
            Topic, "ann-secret-fired",
            new() { PartitionKey = "ann", Delay = TimeSpan.FromTicks(1) });
        await UntilStoredAsync(node, "ann-secret-fired");
        await node.PublishBatchAsync(Topic, [MessageOf("ann-secret-1"), MessageOf("bob-1")], later);
        await node.PublishAsync(
            Topic, "ann-secret-2", later with { PartitionKey = "ann", DelayKey = "reminder" });
        var schedules = CompanionTopics.SchedulesOf(node.IdOf(Cluster.Topic));
        if (hasSnapshot)
        {
            await node.Latest.Find(schedules.Id)!.SnapshotAsync(acceptGap: false, default);
        }

        var erased = await node.EraseAsync(Topic, "ann");

        Assert.Equal(1, erased.Messages);
        Assert.InRange(erased.DelayedMessages, hasSnapshot ? 2 : 3, 3);
        var waiting = await node.DelayedMessages
            .ListAsync(TopicRef.Public(Cluster.Topic), null, 9, default);
        Assert.Equal("bob-1", Encoding.UTF8.GetString(Assert.Single(waiting).Message.Data.Span));
        await Cluster.UntilAsync(
            async () => (await node.ReadAsync(schedules.Name, 0, 99, default))
                .All(each => each.Entry.PayloadList.Span.IndexOf("ann-secret"u8) < 0),
            () => "A snapshot still has the text.");
        await AssertGoneAsync("ann-secret", node);
    }

    [Theory]
    [InlineData(1, "d")]
    [InlineData(2, "b d")]
    [InlineData(3, "a b d")]
    public async Task The_last_messages_are_counted_without_erased_ones(int last, string expected)
    {
        var node = await StartAsync("shop");
        await PublishAsync(node, "x", "a", "x", "b", "x", "d", "x");
        await node.EraseAsync(Topic, "x");

        var read = await node
            .SubscribeAsync<string>(Topic, new() { Start = StartAt.Last(last), StopAtEnd = true })
            .Select(message => message.Value).ToListAsync();

        Assert.Equal(expected, string.Join(' ', read));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_delayed_message_without_a_key_is_erased_by_either_of_its_ids(
        bool isWaiting, bool isPublishedId)
    {
        var node = await StartAsync("shop");
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1), DelayKey = "other" };
        await node.PublishAsync(Topic, "bob-1", later);
        var delay = isWaiting ? later.Delay : TimeSpan.FromTicks(1);
        await node.PublishAsync(Topic, "ann-secret", new() { Delay = delay });
        await UntilStoredAsync(node, isWaiting ? [] : ["ann-secret"]);
        var schedules = CompanionTopics.SchedulesOf(TopicRef.Public(Cluster.Topic).Id).Name;
        var schedule = (await node.ReadAsync(schedules, 0, 2, default))[1].Entry.Id;

        await node.EraseAsync(isPublishedId ? (await ReadAsync(node))[0].Id : $"{schedule}:0");

        Assert.Empty(await ReadAsync(node));
        var waiting = await node.DelayedMessages
            .ListAsync(TopicRef.Public(Cluster.Topic), null, 9, default);
        Assert.Equal("other", Assert.Single(waiting).Name);
        await AssertGoneAsync("ann-secret", node);
    }

    [Fact]
    public async Task A_damaged_entry_is_repaired_without_its_erased_message()
    {
        var node = await StartAsync("shop");
        await PublishAsync(node, "ann-secret", "bob-1");
        var whole = (await node.ReadAsync(Cluster.Topic, 0, 1, default))[0].Entry;
        await node.EraseAsync(Topic, "ann");
        await _cluster.StopAsync(node);
        using (var session = SqliteSession.OpenWriter(
            Path.Combine(_cluster.DirectoryOf("shop"), SqliteStore.FileName)))
        {
            session.Execute("UPDATE entries SET payloads = zeroblob(200) WHERE seq = 1");
        }

        await using (var store = await SqliteStore.OpenAsync(_cluster.DirectoryOf("shop"), default))
        {
            await store.RestoreAsync(whole, default);
        }

        node = await StartAsync("shop");
        await UntilStoredAsync(node, "bob-1");
        await AssertGoneAsync("ann-secret", node);
    }

    [Fact]
    public async Task A_topic_actors_dead_letter_is_erased_but_not_the_other_messages_of_its_topic()
    {
        var node = await StartAsync("shop");
        await node.AttachAsync(
            Topic, "broken", () => new Broken(),
            new() { OnFailure = FailurePolicy.DeadLetter("failed", TimeSpan.Zero) });
        await node.PublishAsync("failed", "ann-elsewhere", new() { PartitionKey = "ann" });
        await PublishAsync(node, "ann-secret", "bob-1");
        await Cluster.UntilAsync(async () => (await ReadFailedAsync()).Count == 3, () => "None.");

        await node.EraseAsync(Topic, "ann");

        Assert.Equal(["ann-elsewhere", "bob-1"], await ReadFailedAsync());
        await AssertGoneAsync("ann-secret", node);

        async Task<List<string>> ReadFailedAsync() => await node
            .SubscribeAsync<string>("failed", new() { StopAtEnd = true })
            .Select(message => message.Value).ToListAsync();
    }

    [Fact]
    public async Task A_store_keeps_the_version_of_the_last_release_until_it_is_partly_erased()
    {
        var node = await StartAsync("shop");
        await PublishAsync(node, "eve-1");
        await PublishAsync(node, "ann-1", "bob-1");
        await node.EraseAsync(Topic, "eve");
        Assert.Equal(22, ReadVersion());

        await node.EraseAsync(Topic, "ann");

        await _cluster.StopAsync(node);
        await UntilStoredAsync(await StartAsync("shop"), "bob-1");
        Assert.Equal(23, ReadVersion());

        long ReadVersion()
        {
            using var session = SqliteSession.OpenReadOnly(
                Path.Combine(_cluster.DirectoryOf("shop"), SqliteStore.FileName));
            return (long)session.Scalar("PRAGMA user_version")!;
        }
    }

    private Task<GossipNode> StartAsync(string name, params GossipNode[] peers) =>
        _cluster.StartAsync(name, null, peers);

    private async Task AssertGoneAsync(string text, params GossipNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await _cluster.StopAsync(node);
        }

        var files = Directory.GetFiles(_cluster.DirectoryOf(""), "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => File.ReadAllText(file, Encoding.Latin1));
        Assert.Contains(files.Values, bytes => bytes.Contains("bob", StringComparison.Ordinal));
        Assert.DoesNotContain(files.Keys, f => files[f].Contains(text, StringComparison.Ordinal));
    }

    private sealed class Broken : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            throw new InvalidOperationException("It fails on purpose.");
    }
}
