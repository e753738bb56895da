using System.Text;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Messaging.Reading.Failures;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Tests.Kit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Counting, listing, retrying and discarding the dead letters of a group.</summary>
[Row("G23")]
[Slow]
public sealed class DeadLetterTests
{
    private static readonly ConsumerGroupOptions OneAttempt =
        GroupRig.Options with { MaxAttempts = 1 };

    private readonly GroupRig _rig = new();
    private volatile bool _isBroken = true;

    public DeadLetterTests() => _rig.Before = (text, _) => _isBroken && text[0] == 'x'
        ? throw new IOException($"Cannot handle {text}.")
        : Task.CompletedTask;

    [Fact]
    public async Task An_erased_dead_letter_does_not_count_also_after_a_restart()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var receipts = await FailAsync(node, "x1", "x2");
        var topic = _rig.StatusOf(node)!.DeadLetterTopic;
        var letter = await node.SubscribeAsync<string>(topic).FirstAsync(m => m.Value == "x1");

        await node.EraseAsync(EntryOf(receipts[0].Id));
        await node.EraseAsync(EntryOf(letter.Id));

        await _rig.UntilAsync(node, status => status.DeadLetters == 1);
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        await _rig.UntilAsync(node, status => status.DeadLetters == 1);
        Assert.Equal(receipts[1].Id, Assert.Single(await ListAsync(node)).Id);
    }

    [Fact]
    public async Task A_reset_closes_the_dead_letters_of_the_messages_that_it_runs_again()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await FailAsync(node, "x1", "x2", "x3");

        Assert.Equal(3, await ResetAsync(StartAt.Beginning));
        Assert.Equal(3, await ResetAsync(StartAt.Now));
        _isBroken = false;
        Assert.Equal(2, await ResetAsync(StartAt.Last(1)));
        Assert.Equal(0, await ResetAsync(StartAt.Beginning));

        Assert.Equal(new(0, 0, false), await RetryAllAsync(node));
        Assert.Equal(["x1", "x2", "x3", "x3"], _rig.Messages.Order());

        async Task<long> ResetAsync(StartAt start)
        {
            await node.Groups.ResetAsync("news", "invoicing", start);
            await FinishAsync(node);
            return _rig.StatusOf(node)!.DeadLetters;
        }
    }

    [Fact]
    public async Task A_message_with_two_dead_letters_counts_once_and_runs_once()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await FailAsync(node, "x1");
        var topic = _rig.StatusOf(node)!.DeadLetterTopic;
        var letter = await node.SubscribeAsync<string>(topic).FirstAsync();

        await node.PublishAsync(topic, letter.Value, new() { Headers = letter.Headers });

        await FinishAsync(node);
        Assert.Equal(1, _rig.StatusOf(node)!.DeadLetters);
        _isBroken = false;
        Assert.Equal(new(1, 0, false), await RetryAllAsync(node));
        await FinishAsync(node);
        Assert.Equal(("x1", 0L), (Assert.Single(_rig.Messages), _rig.StatusOf(node)!.DeadLetters));
    }

    [Fact]
    public async Task Dead_letters_are_listed_retried_and_discarded_singly_from_any_member()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var member = await cluster.StartAsync("b", null, node);
        var receipts = await FailAsync(node, "x1", "x2", "x3", "x4");
        await _rig.UntilAsync(member, status => status is { DeadLetters: 4, Lag: 0 });
        await Cluster.ConvergeAsync(4, node, member);
        _isBroken = false;

        var letters = await ListAsync(member);
        Assert.Equal(receipts.Select(receipt => receipt.Id), letters.Select(letter => letter.Id));
        Assert.Equal(
            ("x1", "IOException: Cannot handle x1.", 1, "k"),
            (Encoding.UTF8.GetString(letters[0].Copy.Value.Span), letters[0].Error,
                letters[0].Attempts, letters[0].Copy.Headers["partition-key"]));

        await member.Groups.DiscardDeadLetterAsync("news", "invoicing", letters[0].Id);
        await _rig.UntilAsync(node, status => status.DeadLetters == 3);
        await member.Groups.RetryDeadLetterAsync("news", "invoicing", letters[2].Id);
        await _rig.FinishedAsync(1, node, member);
        Assert.Equal([letters[1].Id, letters[3].Id], (await ListAsync(node)).Select(l => l.Id));
        foreach (var id in new[] { letters[0].Id, letters[2].Id, "", "x" })
        {
            var unknown = await Assert.ThrowsAsync<GossipException>(
                () => node.Groups.RetryDeadLetterAsync("news", "invoicing", id));
            Assert.Equal("dead-letter-unknown", unknown.Code);
        }

        Assert.Equal(2, await node.Groups.DiscardDeadLettersAsync("news", "invoicing"));
        await _rig.UntilAsync(member, status => status.DeadLetters == 0);
        await cluster.StopAsync(member);
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        Assert.Empty(await ListAsync(node));
        Assert.Equal(["x3"], _rig.Messages);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("order-17")]
    public async Task A_deleted_message_is_published_again_for_its_group_only(string? messageId)
    {
        await using var cluster = new Cluster();
        cluster.Messages.Add<Note>("note");
        var node = await cluster.StartAsync("a", null);
        var (other, outside) = (new GroupRig(group: "other"), new Outside());
        List<Message<Note>> attempts = [];
        await other.JoinAsync(node, "a");
        await node.AttachAsync("news", "notes", () => new Recorder(outside));
        await node.Groups.JoinAsync<Note>("news", "invoicing", HandleAsync, OneAttempt);
        var first = await node.PublishAsync(
            "news", new Note("x"),
            new() { PartitionKey = "k", Subject = "a.b", MessageId = messageId });
        await node.WaitForActorAsync("notes", first, default);
        await other.FinishedAsync(1, node);

        // The second round shows that a copy can fail and be deleted in its turn.
        for (var round = 0; round < 2; round++)
        {
            await PurgeAsync(node);
            Assert.Equal(new(1, 0, false) { Republished = 1 }, await RetryAllAsync(node));
            await FinishAsync(node);
            await node.Groups.WaitUntilIdleAsync("news", "other");
            await Cluster.UntilAsync(
                () => Task.FromResult(node.Actors() is [{ Lag: 0 }]), () => "the actor lags");
        }

        // A handler that passes its headers on must not hide its own message.
        var passedOn = new PublishOptions { Headers = attempts[2].Headers };
        var relayed = await node.PublishAsync("relay", attempts[2].Value, passedOn);
        await node.PublishAsync("relay", new Note("end"));
        Assert.Equal(relayed.Id, (await node.SubscribeAsync<Note>("relay").FirstAsync()).Id);
        var last = await node.PublishAsync("news", new Note("last"), passedOn);
        await node.WaitForActorAsync("notes", last, default);
        await other.FinishedAsync(2, node);
        await FinishAsync(node);
        Assert.Equal(["x", "x", "x", "last"], attempts.Select(message => message.Value.Text));
        Assert.Equal(
            ("k", "a.b", first.Id),
            (attempts[2].Headers["partition-key"], attempts[2].Subject,
                attempts[2].Headers["dead-letter-first-id"]));
        Assert.Equal(
            (attempts[0].IdempotencyKey, messageId),
            (attempts[2].IdempotencyKey, attempts[2].MessageId));
        Assert.Equal(0, _rig.StatusOf(node)!.DeadLetters);
        Assert.Equal((2, 2), (other.Handled.Count, outside.Calls.Count));
        Assert.Equal(last.Id, (await node.SubscribeAsync<Note>("news").FirstAsync()).Id);

        Task HandleAsync(Message<Note> message, CancellationToken token)
        {
            attempts.Add(message);
            return attempts.Count < 3 ? throw new IOException() : Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_message_that_only_a_member_without_a_worker_holds_runs_again(bool isWorking)
    {
        await using var cluster = new Cluster(onDisk: false);
        var (node, member, worker) = await FailAndPurgeBesideMemberAsync(cluster);
        if (!isWorking)
        {
            await worker.DisposeAsync();
            await _rig.UntilAsync(member, status => status.Workers.Count == 0);
        }

        Assert.Equal(new(1, 0, false) { Republished = 1 }, await RetryAllAsync(member));

        if (!isWorking)
        {
            await _rig.JoinAsync(node, "a");
        }

        await _rig.FinishedAsync(1, node, member);
        Assert.Equal(["x1"], _rig.Messages);
        Assert.Empty(await ListAsync(member));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("other")]
    public async Task A_copy_is_published_if_a_node_that_may_run_the_next_worker_is_offline(
        string offline)
    {
        await using var cluster = new Cluster(onDisk: false);
        var member = await cluster.StartAsync("b", null);
        var node = await cluster.StartAsync("a", null, member);
        var other = await cluster.StartAsync("other", null, member);
        await FailWithoutWorkerAsync(node, member, other);
        await cluster.StopAsync(offline == "a" ? node : other);

        Assert.Equal(new(1, 0, false) { Republished = 1 }, await RetryAllAsync(member));

        await _rig.JoinAsync(member, "b");
        await _rig.FinishedAsync(1, member);
        Assert.Equal(["x1"], _rig.Messages);
    }

    [Fact]
    public async Task No_copy_is_published_if_every_member_holds_the_message_or_lacks_the_topic()
    {
        await using var cluster = new Cluster(onDisk: false);
        var member = await cluster.StartAsync("b", null);
        var node = await cluster.StartAsync("a", null, member);
        await cluster.StartAsync("other", options => options with { Topics = [] }, member);
        await FailWithoutWorkerAsync(node, member);

        Assert.Equal(new(1, 0, false), await RetryAllAsync(member));
    }

    [Fact]
    public async Task A_copy_is_published_if_retention_may_be_faster_than_the_next_worker()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await _rig.PublishAsync(node, "old");
        await node.PurgeTopicAsync("news", force: true);
        await FailWithoutWorkerAsync(node);

        Assert.Equal(new(1, 0, false) { Republished = 1 }, await RetryAllAsync(node));
    }

    [Fact]
    public async Task A_reset_keeps_the_letter_of_a_message_that_no_worker_holds()
    {
        await using var cluster = new Cluster(onDisk: false);
        var (_, member, _) = await FailAndPurgeBesideMemberAsync(cluster);

        await member.Groups.ResetAsync("news", "invoicing", StartAt.Beginning);

        Assert.Single(await ListAsync(member));
    }

    [Fact]
    public async Task No_copy_is_published_if_a_worker_behind_a_relay_holds_the_message()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var relay = await cluster.StartAsync("relay", null, node);
        var member = await cluster.StartAsync("b", null, relay);
        await FailAsync(node, "x1");
        await Cluster.ConvergeAsync(1, node, member);
        await _rig.UntilAsync(member, status => status is { DeadLetters: 1, Workers.Count: 1 });

        Assert.Equal(new(1, 0, false), await RetryAllAsync(member));
    }

    [Fact]
    public async Task An_erased_message_is_never_published_again()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var away = await cluster.StartAsync("away", null, node);
        var key = new PublishOptions { PartitionKey = "k" };
        PublishReceipt[] receipts =
        [
            await node.PublishAsync("news", "x1", key), await node.PublishAsync("news", "x2", key),
        ];
        await _rig.JoinAsync(away, "away", OneAttempt);
        await _rig.UntilAsync(node, status => status is { DeadLetters: 2, Lag: 0 });

        // The node that has written the dead letter would erase it with its message.
        await cluster.StopAsync(away);
        _isBroken = false;
        await _rig.JoinAsync(node, "a", OneAttempt);
        await node.EraseAsync(EntryOf(receipts[0].Id));
        await AssertUnavailableAsync();

        await PurgeAsync(node);

        await AssertUnavailableAsync();
        Assert.Equal(new(1, 1, false) { Republished = 1 }, await RetryAllAsync(node));
        await FinishAsync(node);
        Assert.Equal(("x2", 1L), (Assert.Single(_rig.Messages), _rig.StatusOf(node)!.DeadLetters));

        async Task AssertUnavailableAsync()
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(
                () => node.Groups.RetryDeadLetterAsync("news", "invoicing", receipts[0].Id));
            Assert.Equal("dead-letter-unavailable", refusal.Code);
        }
    }

    [Fact]
    public async Task A_member_that_may_not_write_still_sends_back_the_messages_that_it_holds()
    {
        await using var cluster = new Cluster(onDisk: false);
        var (_, reader, rig, topic) = await FailInOwnedTopicAsync(cluster);
        await reader.PurgeTopicAsync(topic, force: true);

        var result = await reader.Groups.RetryDeadLettersAsync(topic, "invoicing");

        Assert.Equal(new(1, 1, false), result);
        await rig.FinishedAsync(1, reader);
        Assert.Equal(["x2"], rig.Messages);
    }

    [Fact]
    public async Task A_member_that_may_not_write_cannot_have_its_letter_published_by_the_owner()
    {
        await using var cluster = new Cluster(onDisk: false);
        var (owner, reader, rig, topic) = await FailInOwnedTopicAsync(cluster);
        await owner.PurgeTopicAsync(topic, force: true);
        await PublishLetterAsync(reader, rig.StatusOf(reader)!.DeadLetterTopic, 1);
        await rig.UntilAsync(owner, status => status.DeadLetters == 3);

        var result = await owner.Groups.RetryDeadLettersAsync(topic, "invoicing");

        Assert.Equal(new(2, 1, false) { Republished = 1 }, result);
        await rig.FinishedAsync(2, owner);
        Assert.Equal(["x1", "x2"], rig.Messages.Order());
    }

    [Theory]
    [InlineData(1UL, 2UL)]
    [InlineData(2UL, 1UL)]
    public void Of_concurrent_retries_only_the_one_that_remains_closes_its_letter(
        ulong firstId, ulong secondId)
    {
        var failed = new GroupState { Exists = true, Progress = At(1).Union(At(2)) };
        var first = failed.Reopen(firstId, At(1), letters: At(11));
        var second = failed.Reopen(secondId, At(2), letters: At(12));

        var winner = firstId > secondId ? 1 : 2;
        GroupState[] merged = [first.Merge(second), second.Merge(first)];
        Assert.All(merged, state => Assert.Equal(
            (At(winner), At(10 + winner)),
            (failed.Progress.Except(state.Progress), state.Epoch.SentBack)));

        static MessageFrontier At(long seq) =>
            MessageFrontier.Of(MessageRange.Of(default, new SeqRange(seq, seq)));
    }

    [Fact]
    public async Task A_status_does_not_go_through_the_letters_again_if_nothing_has_changed()
    {
        const int Letters = 1000;
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await FailAsync(node, "x1");
        var topic = _rig.StatusOf(node)!.DeadLetterTopic;
        for (var number = 1; number < Letters; number++)
        {
            await PublishLetterAsync(node, topic, number);
        }

        await FinishAsync(node);
        await _rig.UntilAsync(node, status => status.DeadLetters == Letters);

        // The id of a message alone has more than 32 bytes.
        Assert.InRange(Enumerable.Range(0, 10).Min(_ => BytesOfStatus()), 0, Letters * 32);

        long BytesOfStatus()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            _rig.StatusOf(node);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void A_letter_that_had_no_room_for_its_message_yields_no_empty_one()
    {
        var large = new Payload(new byte[ProtocolLimits.PayloadListBytesMax - 16]);
        var topic = TopicRef.Public(new("news"));

        var letter = DeadLetterFormat.LetterOf(
            large, new(topic, "id:0", "error") { Attempts = 1 },
            new GroupId(topic.Id, "invoicing").DeadLetterTopic(false).Name);

        Assert.Null(DeadLetterFormat.MessageOf(letter, new(topic.Id, "invoicing")));
    }

    [Fact]
    public async Task A_deleted_group_leaves_neither_progress_nor_dead_letters_to_a_new_one()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await node.PublishManyAsync("news", ["x1", "good"], new() { PartitionKey = "k" });
        var worker = await _rig.JoinAsync(node, "a", OneAttempt);
        await FinishAsync(node);
        Assert.Equal("group-in-use", await RefusalAsync());
        Assert.Equal(1, _rig.StatusOf(node)!.DeadLetters);
        await worker.DisposeAsync();

        await node.Groups.DeleteAsync("news", "invoicing");

        Assert.Empty(node.Groups.List());
        Assert.Equal("group-unknown", await RefusalAsync());
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        Assert.Empty(node.Groups.List());
        _isBroken = false;
        await _rig.JoinAsync(node, "a");
        await FinishAsync(node);
        Assert.Equal(["good", "x1", "good"], _rig.Messages);
        Assert.Equal(0, _rig.StatusOf(node)!.DeadLetters);

        async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<GossipException>(
            () => node.Groups.DeleteAsync("news", "invoicing"))).Code;
    }

    private static EntryId EntryOf(string id) => MessageOrigin.EntryOf(id)!.Value;

    /// <summary>Publishes the letter of a message that never existed.</summary>
    private static Task<PublishReceipt> PublishLetterAsync(
        GossipNode node, string topic, int number)
    {
        var headers = new Dictionary<string, string> { ["dead-letter-id"] = $"{number:x64}:0" };
        return node.PublishAsync(topic, "invented", new() { Headers = headers });
    }

    private static Task<DeadLetterRetry> RetryAllAsync(GossipNode node) =>
        node.Groups.RetryDeadLettersAsync("news", "invoicing");

    private static async Task<List<GroupDeadLetter>> ListAsync(GossipNode node) =>
        await node.Groups.ReadDeadLettersAsync("news", "invoicing").ToListAsync();

    private static Task FinishAsync(GossipNode node) => node.Groups
        .WaitUntilIdleAsync("news", "invoicing")
        .WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System);

    /// <summary>Deletes the messages as retention does, but at once.</summary>
    private static async Task PurgeAsync(GossipNode node)
    {
        await FinishAsync(node);
        await node.PurgeTopicAsync("news", force: true);
    }

    /// <summary>Lets a worker give up on x1, which then remains only on another member.</summary>
    private async Task<(GossipNode Node, GossipNode Member, ConsumerGroupWorker Worker)>
        FailAndPurgeBesideMemberAsync(Cluster cluster)
    {
        var node = await cluster.StartAsync("a", null);
        var member = await cluster.StartAsync("b", null, node);
        await _rig.PublishAsync(node, "x1");
        await Cluster.ConvergeAsync(1, node, member);
        var worker = await _rig.JoinAsync(node, "a", OneAttempt);
        await _rig.UntilAsync(member, status => status is { DeadLetters: 1, Lag: 0 });
        await PurgeAsync(node);
        _isBroken = false;
        return (node, member, worker);
    }

    /// <summary>Lets a worker on the first node give up on x1, and leave.</summary>
    private async Task FailWithoutWorkerAsync(params GossipNode[] nodes)
    {
        var id = EntryOf((await nodes[0].PublishAsync("news", "x1")).Id);
        await using (await _rig.JoinAsync(nodes[0], "a", OneAttempt))
        {
            await _rig.UntilAsync(nodes[0], status => status is { DeadLetters: 1, Lag: 0 });
        }

        foreach (var node in nodes)
        {
            await Cluster.UntilAsync(
                async () => await node.FindAsync(id) is not null, () => "x1 has not arrived");
            await _rig.UntilAsync(
                node, status => status is { DeadLetters: 1, Lag: 0, Workers.Count: 0 });
        }

        _isBroken = false;
    }

    /// <summary>Lets the owner give up on x1 and x2. A purge keeps x2, the last entry.</summary>
    private async Task<(GossipNode Owner, GossipNode Reader, GroupRig Rig, string Topic)>
        FailInOwnedTopicAsync(Cluster cluster)
    {
        var owner = await cluster.StartAsync("owner", null);
        var reader = await cluster.StartAsync("reader", null, owner);
        var topic = await owner.Policies.CreateAsync("orders", new(), default);
        await owner.Policies.InviteAsync(topic.Name, reader.Did, new() { Writes = false }, default);
        await reader.JoinAsync(topic, default);
        var name = topic.Name.Value;
        var rig = new GroupRig(name) { Before = _rig.Before };
        await rig.PublishAsync(owner, "x1");
        await rig.PublishAsync(owner, "x2");
        await reader.SubscribeAsync<string>(name).FirstAsync(message => message.Value == "x2");
        await rig.JoinAsync(owner, "owner", OneAttempt);
        await rig.UntilAsync(owner, status => status is { DeadLetters: 2, Lag: 0 });
        await rig.UntilAsync(reader, status => status is { DeadLetters: 2, Lag: 0 });
        _isBroken = false;
        return (owner, reader, rig, name);
    }

    /// <summary>Publishes each message as an entry, and lets a worker give up on all.</summary>
    private async Task<List<PublishReceipt>> FailAsync(GossipNode node, params string[] messages)
    {
        List<PublishReceipt> receipts = [];
        foreach (var message in messages)
        {
            receipts.Add(await node.PublishAsync("news", message, new() { PartitionKey = "k" }));
        }

        await _rig.JoinAsync(node, "a", OneAttempt);
        await FinishAsync(node);
        Assert.Equal(messages.Length, _rig.StatusOf(node)!.DeadLetters);
        return receipts;
    }
}
