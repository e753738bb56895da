using Gossip.Actors;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Groups;

/// <summary>How real nodes report a consumer group that makes no progress.</summary>
[Row("G23")]
[Slow]
public sealed class StuckGroupTests
{
    private static readonly ConsumerGroupOptions Options =
        GroupRig.Options with { StuckAfter = TimeSpan.FromSeconds(2) };

    private readonly GroupRig _rig = new();
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly TaskCompletionSource _repaired = new();

    [Theory]
    [InlineData(true, "has not finished it")]
    [InlineData(false, "keeps being retried")]
    public async Task A_stuck_message_is_named_once_and_degrades_its_node_until_it_is_handled(
        bool hangs, string cause)
    {
        await using var cluster = new Cluster(onDisk: false) { Logs = _log };
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        _rig.Before = (message, _) => message != "bad" ? Task.CompletedTask
            : hangs || _repaired.Task.IsCompleted ? _repaired.Task
            : throw new TimeoutException();
        await _rig.JoinAsync(a, "a", Options with
        {
            RunOnOneNode = true,
            MaxAttempts = int.MaxValue,
            MaxRetryDelay = TimeSpan.FromMilliseconds(100),
        });

        // Once its code is compiled, the handler gets to the bad message in the middle of a batch.
        await _rig.PublishAsync(a, "first");
        await _rig.FinishedAsync(1, a);
        string[] batch = ["good", "bad", "later"];
        var id = (await a.PublishManyAsync("news", batch))[1].Id;

        await _rig.UntilAsync(a, status => status.Problems.Any(p => p.Contains($"{id} {cause}")));
        await _rig.UntilAsync(b, status => status.Problems.Any(p => p.Contains("'a' is stuck")));
        Assert.Contains($"{id} {cause}", a.ConsumerFault());
        Assert.Null(b.ConsumerFault());

        _repaired.SetResult();
        await _rig.FinishedAsync(4, a);
        await _rig.UntilAsync(a, status => status.Problems.Count == 0);
        await _rig.UntilAsync(b, status => status.Problems.Count == 0);
        Assert.Null(a.ConsumerFault());
        Assert.Single(_log.With($"{id} {cause}"));
    }

    [Fact]
    [Row("G58")]
    public async Task Every_member_and_the_log_name_the_worker_the_type_and_the_key()
    {
        await using var cluster = new Cluster(onDisk: false) { Logs = _log };
        var a = await cluster.StartAsync("a", options => options with { NodeName = "billing-1" });
        var b = await cluster.StartAsync("b", null, a);
        var sent = await a.PublishAsync("news", "bad"u8.ToArray(), new()
        {
            PartitionKey = "order\n123",
            Headers = new Dictionary<string, string> { ["content-type"] = "text/x; type=placed" },
        });
        var named = $"{sent.Id} (type 'placed', key 'order?123')";

        await a.Groups.JoinAsync<ReadOnlyMemory<byte>>(
            "news", "invoicing", (_, _) => throw new TimeoutException(), Options);

        await _rig.UntilAsync(b, status => status.Problems.Any(p => p.StartsWith(
            $"Worker 'billing-1' is stuck for some keys. Message {named} keeps being retried",
            StringComparison.Ordinal)));
        Assert.Contains(named, a.ConsumerFault());
        Assert.NotEmpty(_log.With($"failed to handle message {named}"));
        await b.Groups.GiveUpFailingMessageAsync("news", "invoicing", sent.Id);
        await GroupRig.UntilAsync(
            () => _log.With($"gave up on message {named}") is [_], () => "nothing is logged");
    }

    [Fact]
    public async Task A_missing_message_is_not_reported_as_blocking_all_buckets()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await (await _rig.JoinAsync(a, "a", Options)).DisposeAsync();
        await _rig.PublishAsync(a, "deleted");
        await Cluster.ConvergeAsync(1, a, b);
        await a.PurgeTopicAsync("news", force: true);

        await _rig.JoinAsync(a, "a", Options);

        foreach (var node in new[] { a, b })
        {
            await _rig.UntilAsync(node, status => status.Problems.Any(p => p.Contains("stuck")));
            Assert.Contains(_rig.StatusOf(node)!.Problems, p => p.Contains("stuck for some"));
        }
    }

    [Fact]
    public async Task A_fetched_message_that_is_never_settled_degrades_the_node()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await _rig.PublishAsync(node, "held");

        // The HTTP API also turns the timeout off, because its clients can extend theirs.
        var worker = await node.Groups.JoinAsync(
            "news", "invoicing", Options with { AckTimeout = Timeout.InfiniteTimeSpan });
        var held = Assert.Single(await worker.FetchAsync(1, TimeSpan.FromMinutes(1)));

        await _rig.UntilAsync(node, status => status.Problems.Any(p => p.Contains("not finished")));
        Assert.Contains(held.Message.Id, node.ConsumerFault());
        await worker.ReleaseAsync([held.Token]);
        await worker.DisposeAsync();
        await _rig.UntilAsync(node, _ => node.ConsumerFault() is null);
    }

    [Fact]
    public async Task A_node_that_abandons_a_handler_does_not_claim_a_clean_stop()
    {
        await using var cluster = new Cluster(onDisk: false) { Logs = _log };
        var node = await cluster.StartAsync("a", null);
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _rig.Before = (_, _) =>
        {
            began.SetResult();
            return _repaired.Task;
        };
        await _rig.JoinAsync(node, "a", Options with { LeaveTimeout = TimeSpan.Zero });
        var receipt = await node.PublishAsync("news", "hangs");
        await began.Task;

        await cluster.StopAsync(node);

        Assert.Single(_log.With($"abandoned the handler of message {receipt.Id}"));
        Assert.Contains(receipt.Id, Assert.Single(_log.With("The node stopped")));
        _repaired.SetResult();
    }
}
