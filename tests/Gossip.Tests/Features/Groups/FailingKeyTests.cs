using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>On real nodes, a failing or slow message holds up only its own key.</summary>
[Row("G55")]
public sealed class FailingKeyTests
{
    private static readonly string[] Keys = VirtualGroup.KeysOfOneBucket(2);

    private readonly GroupRig _rig = new();

    [Fact]
    public async Task Twenty_failing_orders_hold_up_no_other_also_after_a_restart_and_log_little()
    {
        var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var node = await cluster.StartAsync("a", null);
        var failures = 0;
        _rig.Before = (text, _) => text.EndsWith("0 placed", StringComparison.Ordinal)
            ? throw new TimeoutException($"Failure {Interlocked.Increment(ref failures)}")
            : Task.CompletedTask;
        var options = GroupRig.Options with { MaxRetryDelay = TimeSpan.FromMilliseconds(10) };
        await PublishAsync(node, "placed");
        await _rig.JoinAsync(node, "a", options);

        // By default, a message gets more than ten attempts.
        await GroupRig.UntilAsync(() => failures > 20 * 11, () => $"{failures} failures");
        await _rig.UntilAsync(node, status => status.Lag == 20);
        Assert.Equal(180, _rig.Handled.Count);
        Assert.InRange(log.With("failed to handle").Length, 1, 8);
        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "canceled");
        await _rig.JoinAsync(node, "a", options);
        await _rig.UntilAsync(node, status => status.Lag == 40);
        Assert.Equal(360, _rig.Handled.Count);

        _rig.Before = (_, _) => Task.CompletedTask;
        await _rig.FinishedAsync(400, node);
        Assert.Equal(0, _rig.StatusOf(node)!.DeadLetters);
        Assert.All(
            _rig.Messages.Select(text => text.Split(' ')).ToLookup(w => w[0], w => w[1]),
            order => Assert.Equal(["placed", "canceled"], order));

        static async Task PublishAsync(GossipNode node, string what)
        {
            foreach (var order in GroupRig.Numbers(0, 200))
            {
                await node.PublishAsync(
                    "news", $"{order} {what}", new PublishOptions { PartitionKey = order });
            }
        }
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task The_rest_of_its_batch_does_not_wait_for_a_slow_handler(bool blocksThread)
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var end = new TaskCompletionSource();
        _rig.Before = (text, _) =>
        {
            var work = text == "slow" ? end.Task : Task.CompletedTask;
            SpinWait.SpinUntil(() => !blocksThread || work.IsCompleted);
            return work;
        };
        foreach (var (text, key) in new[] { ("slow", 0), ("later", 0), ("other", 1) })
        {
            await node.PublishAsync("news", text, new PublishOptions { PartitionKey = Keys[key] });
        }

        await _rig.JoinAsync(node, "a");
        await _rig.FinishedAsync(1);
        end.SetResult();
        await _rig.FinishedAsync(3, node);

        Assert.Equal(["other", "slow", "later"], _rig.Messages);
    }

    [Fact]
    public async Task A_dead_letter_names_the_inner_cause_of_its_failure()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        _rig.Before = (_, _) => throw new IOException("See inside.", new FormatException("Long."));
        await _rig.PublishAsync(node, "bad");

        await _rig.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = 1 });

        await _rig.UntilAsync(node, status => status is { DeadLetters: 1, Lag: 0 });
        var letter = await node.Groups.ReadDeadLettersAsync("news", "invoicing").SingleAsync();
        Assert.Equal("IOException: See inside. ---> FormatException: Long.", letter.Error);
    }

    [Fact]
    public async Task Running_out_of_memory_is_no_attempt()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var runs = 0;
        _rig.Before = (_, _) => ++runs == 1
            ? throw new InvalidOperationException("", new InsufficientMemoryException())
            : Task.CompletedTask;
        await _rig.PublishAsync(node, "good");

        await _rig.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = 1 });

        await _rig.FinishedAsync(1, node);
        Assert.Equal((2, 0), (runs, _rig.StatusOf(node)!.DeadLetters));
    }
}
