using System.Text;
using Gossip.Actors;
using Gossip.TestKit;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Copies, the ids of what handlers publish, and filters in consumer groups.</summary>
[Row("G25")]
[Slow]
public sealed class GroupSelectionTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly PublishOptions Order = new() { MessageId = "order" };

    private readonly GroupRig _rig = new();

    [Fact]
    public async Task Two_workers_handle_equal_copies_once_and_different_ones_both()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        cluster.Partition(0);
        var numbers = GroupRig.Numbers(0, 100);
        await a.PublishManyAsync("news", [.. numbers, "from a"], Order);
        await b.PublishManyAsync("news", [.. numbers, "from b"], Order);
        cluster.Heal();
        await Cluster.ConvergeAsync(202, a, b);
        await Cluster.CompareAsync(a, 1);
        await Cluster.CompareAsync(b, 1);

        await _rig.JoinAsync(a, "a");
        await _rig.JoinAsync(b, "b");
        await _rig.FinishedAsync(102, a, b);

        Assert.Equal([.. numbers, "from a", "from b"], _rig.Messages.Order());
    }

    [Fact]
    public async Task A_copy_counts_as_handled_only_after_its_original_and_hides_no_dead_letter()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        cluster.Partition(0);
        await a.PublishAsync("news", "paid", Order);
        await b.PublishAsync("news", "paid", Order);
        cluster.Heal();
        await Cluster.ConvergeAsync(2, a, b);
        var options = GroupRig.Options with { MaxAttempts = 1, AckTimeout = Patience };
        var worker = await a.Groups.JoinAsync("news", "invoicing", options);
        var fetched = Assert.Single(await worker.FetchAsync(10, Patience));
        await worker.ReleaseAsync([fetched.Token]);
        await worker.DisposeAsync();

        worker = await a.Groups.JoinAsync("news", "invoicing", options);
        await worker.RejectAsync([Assert.Single(await worker.FetchAsync(10, Patience)).Token], "");
        var again = worker.FetchAsync(10, Patience);
        await _rig.UntilAsync(a, status => status is { DeadLetters: 1, Lag: 0 });
        Assert.Equal(1, (await a.Groups.RetryDeadLettersAsync("news", "invoicing")).SentBack);

        fetched = Assert.Single(await again);
        Assert.Equal("paid", Encoding.UTF8.GetString(fetched.Message.Value.Span));
        await worker.AcknowledgeAsync([fetched.Token]);
        again = worker.FetchAsync(10, Patience);
        await _rig.UntilAsync(a, status => status.Lag == 0);
        await worker.DisposeAsync();
        Assert.Empty(await again);
    }

    [Fact]
    public async Task A_handler_that_runs_again_publishes_only_what_its_first_run_did_not()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var impatient = new PublishOptions
        {
            Acks = Acks.Peers(1),
            AcksTimeout = TimeSpan.FromMilliseconds(1),
        };
        var (runs, ended) = (0, new TaskCompletionSource());
        Task? outliving = null;
        await node.Groups.JoinAsync<string>("orders", "billing", HandleAsync, GroupRig.Options);
        var key = new PublishOptions { PartitionKey = "k" };
        await node.PublishManyAsync("orders", ["x", "y"], key);
        await new GroupRig("orders", "billing").UntilAsync(node, s => runs == 3 && s.Lag == 0);
        ended.SetResult();
        await outliving!;

        Assert.Equal(
            ["x", "x failed", "x done", "x second", "y", "y done", "y second", "later"],
            await Cluster.ReadAllAsync(node));

        async Task HandleAsync(Message<string> input, CancellationToken token)
        {
            var first = input.Value;
            if (++runs == 1)
            {
                outliving = PublishLaterAsync();
                await Assert.ThrowsAsync<AcknowledgementException>(
                    () => node.PublishAsync("news", first, impatient, token));
            }

            await node.PublishAsync("news", first, cancellationToken: token);
            var result = runs == 1 ? "failed" : "done";
            await node.PublishAsync(
                "news", $"{input.Value} {result}", new PublishOptions { Subject = result }, token);
            Assert.NotEqual(1, runs);
            await node.PublishAsync("news", $"{input.Value} second", cancellationToken: token);
        }

        async Task PublishLaterAsync()
        {
            await ended.Task;
            await node.PublishAsync("news", "later");
        }
    }

    [Fact]
    public async Task While_filters_differ_no_worker_passes_over_a_message()
    {
        await using var cluster =
            await TestCluster.StartAsync(2, null, new() { Topics = ["news"] });
        var (a, b) = (cluster[0].Node, cluster[1].Node);
        await Cluster.CompareAsync(a, 1);
        var old = await _rig.JoinAsync(a, "old", Selecting("orders.eu"));
        await _rig.JoinAsync(b, "new", Selecting("orders.*"));
        await _rig.DividedAsync(a, 2);
        await _rig.UntilAsync(a, status => status.Problems.Any(p => p.Contains("Filter")));

        // A selected message behind the others shows that the old worker has reached them.
        var numbers = GroupRig.Numbers(0, 140);
        await a.PublishManyAsync("news", numbers[..40], new() { Subject = "orders.us" });
        await a.PublishManyAsync("news", numbers[40..], new() { Subject = "orders.eu" });
        await a.PublishAsync("news", "other", new PublishOptions { Subject = "refunds.eu" });
        await GroupRig.UntilAsync(() => _rig.Handled.Any(h => h.Worker == "old"), () => "idle");
        await old.DisposeAsync();
        await _rig.UntilAsync(b, status => status.Workers is [{ Buckets: 64 }]);
        await Cluster.ConvergeAsync(141, a, b);
        await _rig.FinishedAsync(1, b);

        Assert.Equal(numbers, _rig.Messages.Order());
        await Assert.ThrowsAsync<ArgumentException>(() => _rig.JoinAsync(a, "a", Selecting("a*")));

        static ConsumerGroupOptions Selecting(string subject) =>
            GroupRig.Options with { Filter = new() { Subject = subject } };
    }
}
