using System.Collections.Concurrent;
using System.Text;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>The attempts at a message outlive the worker that made them.</summary>
[Row("G23")]
[Slow]
public sealed class AttemptTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private static readonly ConsumerGroupOptions Options =
        GroupRig.Options with { MaxAttempts = 3, AckTimeout = Patience };

    private readonly GroupRig _rig = new();

    [Fact]
    public async Task Attempts_count_up_through_restarts_until_the_message_is_a_dead_letter()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "bad");
        for (var attempt = 1; attempt < Options.MaxAttempts; attempt++)
        {
            Assert.Equal(("bad", attempt), await RejectOneAsync(node, Options));
            await cluster.StopAsync(node);
            node = await cluster.StartAsync("a", null);
        }

        Assert.Equal(("bad", 3), await RejectOneAsync(node, Options));
        await _rig.UntilAsync(node, status => status is { DeadLetters: 1, Lag: 0 });

        await node.Groups.RetryDeadLettersAsync("news", "invoicing");
        Assert.Equal(("bad", 1), await RejectOneAsync(node, Options));
        await node.Groups.ResetAsync("news", "invoicing", StartAt.Beginning);
        Assert.Equal(("bad", 1), await RejectOneAsync(node, Options));
    }

    [Fact]
    public async Task Attempts_move_with_their_bucket_to_another_node()
    {
        await using var cluster = new Cluster(onDisk: false);
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        await PublishAsync(a, "bad");
        await Cluster.ConvergeAsync(1, a, b);
        await Cluster.CompareAsync(a, 1);
        await Cluster.CompareAsync(b, 1);

        Assert.Equal(("bad", 1), await RejectOneAsync(a, Options));
        Assert.Equal(("bad", 2), await RejectOneAsync(b, Options));
        Assert.Equal(("bad", 3), await RejectOneAsync(a, Options));
        await _rig.UntilAsync(b, status => status is { DeadLetters: 1, Lag: 0 });
    }

    [Fact]
    public async Task The_next_worker_keeps_the_retry_delay_and_handles_other_keys_meanwhile()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "bad", "good");
        var hour = TimeSpan.FromHours(1);
        var options = Options with { RetryDelay = hour, MaxRetryDelay = hour };

        Assert.Equal(("bad", 1), await RejectOneAsync(node, options));
        Assert.Equal(("good", 1), await RejectOneAsync(node, options));
    }

    [Fact]
    public async Task A_message_that_ends_its_node_becomes_a_dead_letter_and_no_other_does()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "fatal", "good", "harmless");
        var options = Options with { MaxAttempts = 2, LeaveTimeout = TimeSpan.Zero };
        var lives = new List<string>();
        for (var life = 0; life < 4; life++)
        {
            // In the first two lives, all three messages are running when the node ends.
            var (running, isCrowded) = (new ConcurrentQueue<string>(), life < 2);
            _rig.Before = (text, _) => isCrowded || text == "fatal"
                ? RunForeverAsync(running, text)
                : Task.CompletedTask;
            await _rig.JoinAsync(node, "a", options);
            await GroupRig.UntilAsync(
                () => running.Count == (isCrowded ? 3 : 1), () => string.Join(' ', running));
            await cluster.KillAsync(node);
            lives.Add(string.Join(' ', running.Order()));
            node = await cluster.StartAsync("a", null);
        }

        _rig.Before = (_, _) => Task.CompletedTask;
        await _rig.JoinAsync(node, "a", options);
        await _rig.FinishedAsync(2, node);

        Assert.Equal(["fatal good harmless", "fatal good harmless", "fatal", "fatal"], lives);
        Assert.Equal(["good", "harmless"], _rig.Messages.Distinct().Order());
        await _rig.UntilAsync(node, status => status.DeadLetters == 1);
        var letter = await node.SubscribeAsync<string>(_rig.StatusOf(node)!.DeadLetterTopic)
            .FirstAsync();
        Assert.Equal(("fatal", "2"), (letter.Value, letter.Headers["dead-letter-attempts"]));
        Assert.Contains("process ended", letter.Headers["dead-letter-error"]);
    }

    [Fact]
    public async Task A_suspect_that_never_returns_holds_up_the_others_only_for_a_while()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "fatal", "good");
        var options = Options with { LeaveTimeout = TimeSpan.Zero };
        for (var life = 0; life < 2; life++)
        {
            var running = new ConcurrentQueue<string>();
            _rig.Before = (text, _) => RunForeverAsync(running, text);
            await using var worker = await _rig.JoinAsync(node, "a", options);
            await GroupRig.UntilAsync(() => running.Count == 2, () => string.Join(' ', running));
        }

        await PublishAsync(node, "harmless");
        _rig.Before = (text, _) => text == "fatal" ? RunForeverAsync([], text) : Task.CompletedTask;
        await _rig.JoinAsync(node, "a", options with { WorkerTimeout = TimeSpan.FromSeconds(0.2) });
        await _rig.FinishedAsync(2);

        Assert.Equal(["good", "harmless"], _rig.Messages.Order());
    }

    [Fact]
    public async Task The_suspects_of_two_groups_in_one_process_take_turns()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "fatal", "good", "harmless");
        GroupRig[] rigs = [_rig, new("news", "shipping")];
        for (var life = 0; life < 2; life++)
        {
            var running = new ConcurrentQueue<string>();
            await JoinAllAsync((text, _) => RunForeverAsync(running, text));
            await GroupRig.UntilAsync(() => running.Count == 6, () => string.Join(' ', running));
            await cluster.KillAsync(node);
            node = await cluster.StartAsync("a", null);
        }

        var (active, overlaps) = (0, 0);
        await JoinAllAsync(async (_, token) =>
        {
            Interlocked.Add(ref overlaps, Interlocked.Increment(ref active) - 1);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, token);
            Interlocked.Decrement(ref active);
        });
        await Task.WhenAll(rigs.Select(rig => rig.FinishedAsync(3, node)));

        Assert.Equal(0, overlaps);

        Task JoinAllAsync(Func<string, CancellationToken, Task> handler)
        {
            Array.ForEach(rigs, rig => rig.Before = handler);
            var options = Options with { LeaveTimeout = TimeSpan.Zero };
            return Task.WhenAll(rigs.Select(rig => rig.JoinAsync(node, "a", options)));
        }
    }

    private static Task RunForeverAsync(ConcurrentQueue<string> running, string text)
    {
        running.Enqueue(text);
        return new TaskCompletionSource().Task;
    }

    /// <summary>Each message is its own partition key.</summary>
    private static async Task PublishAsync(GossipNode node, params string[] messages)
    {
        foreach (var text in messages)
        {
            await node.PublishAsync("news", text, new PublishOptions { PartitionKey = text });
        }
    }

    /// <summary>Acts as a scheduled job does: it joins, fails at one message and leaves.</summary>
    private static async Task<(string Message, int Attempt)> RejectOneAsync(
        GossipNode node, ConsumerGroupOptions options)
    {
        await using var worker = await node.Groups.JoinAsync("news", "invoicing", options);
        var fetched = Assert.Single(await worker.FetchAsync(1, Patience));
        await worker.RejectAsync([fetched.Token], "no");
        return (Encoding.UTF8.GetString(fetched.Message.Value.Span), fetched.Attempt);
    }
}
