using System.Collections.Concurrent;
using Google.Protobuf;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>An operator lists, retries and gives up the failing messages of a group.</summary>
[Row("G55")]
[Slow]
public sealed class FailingMessageTests
{
    private const string Topic = "news";
    private const string Group = "invoicing";

    /// <summary>Within a test, only an operator causes a second attempt.</summary>
    private static readonly ConsumerGroupOptions Options = GroupRig.Options with
    {
        RetryDelay = TimeSpan.FromHours(1),
        MaxRetryDelay = TimeSpan.FromHours(1),
    };

    private readonly GroupRig _rig = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private volatile bool _isRepaired;

    public FailingMessageTests() => _rig.Before = (text, _) =>
    {
        if (_isRepaired || text == "later")
        {
            return Task.CompletedTask;
        }

        _failures.Enqueue(text);
        throw new TimeoutException("The provider is down.");
    };

    [Fact]
    public async Task A_member_without_a_worker_lists_retries_and_gives_up_a_message()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        var sent = await a.PublishManyAsync(Topic, ["bad", "later"], new() { PartitionKey = "k" });
        var id = sent[0].Id;
        await _rig.JoinAsync(a, "a", Options);
        await _rig.UntilAsync(b, status => status is { FailingMessages: 1, Lag: 1 });

        var first = Assert.Single(await ListAsync(b));
        Assert.Equal((id, "k", 1), (first.Id, first.PartitionKey, first.Attempts));
        Assert.Equal("TimeoutException: The provider is down.", first.LastError);
        Assert.Equal(Options.RetryDelay, first.NextAttempt - first.FailingSince);
        foreach (var other in new[] { sent[1].Id, "", $"{new string('0', 64)}:0" })
        {
            await RefusedAsync("failing-message-unknown", RetryAsync(b, other));
            await RefusedAsync("failing-message-unknown", GiveUpAsync(b, other));
        }

        Assert.True(await RetryAsync(b, id));
        await Cluster.UntilAsync(
            async () => await ListAsync(b) is [{ Attempts: 2 }], () => "there is no retry");
        Assert.True(await GiveUpAsync(b, id));

        Assert.Empty(await ListAsync(b));
        var letter = Assert.Single(await b.Groups.ReadDeadLettersAsync(Topic, Group).ToListAsync());
        Assert.Equal((id, 2), (letter.Id, letter.Attempts));
        Assert.Contains("The provider is down.", letter.Error);
        await _rig.FinishedAsync(1, a, b);
        _isRepaired = true;
        await b.Groups.RetryDeadLetterAsync(Topic, Group, id);
        await _rig.FinishedAsync(2, a, b);
        Assert.Equal(["later", "bad"], _rig.Messages);
    }

    [Fact]
    [Row("G58")]
    public async Task The_last_error_survives_a_restart_and_goes_with_an_erased_message()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var id = (await FailAndLeaveAsync(node, 1))[0];
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        Assert.Contains("The provider is down.", Assert.Single(await ListAsync(node)).LastError);

        await node.EraseAsync(id);
        Assert.Empty(await ListAsync(node));

        await _rig.JoinAsync(node, "a", Options);
        await GroupRig.UntilAsync(
            () => node.Groups.ViewOf(Topic, Group)!.State.Records.All.All(r => r.Attempts.IsEmpty),
            () => "the state still has the error");
    }

    [Fact]
    [Row("G58")]
    public async Task No_stored_row_keeps_the_error_of_an_erased_message()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        _rig.Before = (text, _) => throw new IOException($"Customer {text}".PadRight(400, '.'));
        var ids = await FailAndLeaveAsync(node, 5);
        await cluster.StopAsync(node);
        Assert.True(await IsStoredAsync());

        node = await cluster.StartAsync("a", null);
        foreach (var id in ids)
        {
            await node.EraseAsync(id);
        }

        await _rig.JoinAsync(node, "a", Options);
        await _rig.UntilAsync(node, status => status.FailingMessages == 0);
        await cluster.StopAsync(node);
        Assert.False(await IsStoredAsync());

        async Task<bool> IsStoredAsync()
        {
            await using var store = await SqliteStore.OpenAsync(cluster.DirectoryOf("a"), default);
            return (await ((IGroupStore)store).ReadGroupsAsync(default))
                .Any(row => row.State.AsSpan().IndexOf("Customer"u8) >= 0);
        }
    }

    [Fact]
    public async Task Loops_on_two_members_give_up_a_thousand_messages_and_lose_none()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await _rig.PublishAsync(a, GroupRig.Numbers(0, 1000));
        await _rig.JoinAsync(a, "a", Options);
        await _rig.UntilAsync(b, status => status is { FailingMessages: 1000, Lag: > 0 });
        var ids = (await ListAsync(b)).ConvertAll(message => message.Id);

        await Task.WhenAll(ids.Chunk(20).Select(async (part, loop) =>
        {
            foreach (var id in part)
            {
                await GiveUpAsync(loop % 2 == 0 ? a : b, id);
            }
        }));

        await _rig.UntilAsync(b, status => status is { FailingMessages: 0, DeadLetters: 1000 });
        Assert.Equal(1000, _failures.Count);
    }

    [Fact]
    public async Task Without_a_worker_give_ups_are_stored_up_to_a_limit_and_none_is_lost()
    {
        const int Max = FailureCommands.CountMax;
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var ids = await FailAndLeaveAsync(node, Max + 1);

        Assert.False(await RetryAsync(node, ids[0]));
        foreach (var id in ids[..Max].Append(ids[0]))
        {
            Assert.False(await GiveUpAsync(node, id));
        }

        await RefusedAsync("give-ups-too-many", GiveUpAsync(node, ids[Max]));
        await RefusedAsync("give-ups-too-many", RetryAsync(node, ids[Max]));
        await RefusedAsync("failing-message-refused", RetryAsync(node, ids[0]));
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        Assert.Equal(Max, (await ListAsync(node)).Count(message => message.IsGivenUp));

        // With this delay, the next worker would run them at once if it overlooked the commands.
        var failures = _failures.Count;
        var worker = await _rig.JoinAsync(node, "a", GroupRig.Options);
        await _rig.UntilAsync(node, status => status is { FailingMessages: 1, DeadLetters: Max });
        Assert.All(_failures.Skip(failures), text => Assert.Equal($"{Max:0000}", text));
        await worker.DisposeAsync();

        // The commands that were carried out take no room when their messages fail again.
        await _rig.JoinAsync(node, "a", Options);
        await node.Groups.RetryDeadLettersAsync(Topic, Group);
        await _rig.UntilAsync(node, status => status.FailingMessages == Max + 1);
        Assert.DoesNotContain(await ListAsync(node), message => message.IsGivenUp);
        Assert.True(await GiveUpAsync(node, ids[Max]));
    }

    [Fact]
    public async Task A_record_of_the_last_release_is_refused_until_an_upgraded_worker_has_it()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var id = (await FailAndLeaveAsync(node, 1))[0];
        await cluster.StopAsync(node);
        await using (var store = await SqliteStore.OpenAsync(cluster.DirectoryOf("a"), default))
        {
            // Release 0.6.0 writes only the first field of the records.
            IGroupStore groups = store;
            var (group, state, _) =
                Assert.Single(GroupRows.DecodeAll(await groups.ReadGroupsAsync(default)));
            var records = BucketRecordsFormat.Decode(
                BucketRecordsFormat.Encode(state!.Records), ByteString.Empty);
            await groups.WriteGroupAsync(
                group, GroupStatusFormat.EncodeStored(state with { Records = records }), default);
        }

        node = await cluster.StartAsync("a", null);
        Assert.Equal([new FailingMessage(id, 1)], await ListAsync(node));
        await RefusedAsync("failing-message-refused", RetryAsync(node, id));
        await RefusedAsync("failing-message-refused", GiveUpAsync(node, id));

        await _rig.JoinAsync(node, "a", Options);
        await Cluster.UntilAsync(
            async () => await ListAsync(node) is [{ FailingSince: not null }],
            () => "the record is still abridged");
        Assert.True(await GiveUpAsync(node, id));
    }

    private static ValueTask<List<FailingMessage>> ListAsync(GossipNode node) =>
        node.Groups.ReadFailingMessagesAsync(Topic, Group).ToListAsync();

    private static Task<bool> RetryAsync(GossipNode node, string id) =>
        node.Groups.RetryFailingMessageAsync(Topic, Group, id);

    private static Task<bool> GiveUpAsync(GossipNode node, string id) =>
        node.Groups.GiveUpFailingMessageAsync(Topic, Group, id);

    private static async Task RefusedAsync(string code, Task call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<GossipException>(() => call)).Code);

    private async Task<string[]> FailAndLeaveAsync(GossipNode node, int count)
    {
        var receipts = await node.PublishManyAsync(Topic, GroupRig.Numbers(0, count));
        await using (await _rig.JoinAsync(node, "a", Options))
        {
            await _rig.UntilAsync(node, status => status.FailingMessages == count);
        }

        await _rig.UntilAsync(node, status => status.Workers.Count == 0);
        return [.. receipts.Select(receipt => receipt.Id)];
    }
}
