using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.TestKit;

namespace Gossip.Tests.Kit;

/// <summary>Consumer groups in a <see cref="TestCluster"/>.</summary>
[Row("G21")]
[Slow]
public sealed class TestClusterGroupTests
{
    /// <summary>A worker that waited this long would fail the test.</summary>
    private static readonly ConsumerGroupOptions Options = new()
    {
        JoinTimeout = TimeSpan.FromHours(1),
        WorkerTimeout = TimeSpan.FromMinutes(1),
        MaxAttempts = 1,
    };

    private readonly ConcurrentQueue<string> _handled = new();

    [Fact]
    public async Task A_wait_covers_every_message_and_dead_letter_also_after_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        cluster.Timeout = TimeSpan.FromMinutes(2);
        await cluster.JoinGroupAsync<string>("orders", "g", HandleAsync, Options);
        string[] messages = [.. Enumerable.Range(10, 20).Select(number => $"{number}")];

        await cluster[0].PublishManyAsync("orders", messages[..10]);
        await cluster[1].PublishManyAsync<string>("orders", [.. messages[10..], "bad"]);
        await cluster.WaitForGroupAsync("orders", "g");

        Assert.Equal(messages, _handled.Order());
        Assert.All(cluster.Nodes, node => Assert.Equal(1, node.Node.Groups.List()[0].DeadLetters));
        await cluster[0].StopAsync();
        await cluster[1].StopAsync();
        await cluster[0].StartAsync();
        await cluster[0].PublishAsync("orders", "30");
        await cluster[0].WaitForGroupAsync("orders", "g");
        Assert.Equal([.. messages, "30"], _handled.Order());
    }

    [Fact]
    public async Task A_timeout_says_what_the_group_lacks()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster[0].PublishAsync("orders", "1");
        await cluster[0].Node.Groups.ResetAsync("orders", "g", StartAt.Beginning);
        cluster.Timeout = TimeSpan.FromMilliseconds(100);

        Assert.Contains("and no worker.", await TimeoutAsync("orders", "g"));
        Assert.Contains("knows no consumer group 'h'", await TimeoutAsync("orders", "h"));
        Assert.Contains("has joined the topic 'other'", await TimeoutAsync("other", "g"));

        async Task<string> TimeoutAsync(string topic, string group) =>
            (await Assert.ThrowsAsync<TimeoutException>(
                () => cluster.WaitForGroupAsync(topic, group))).Message;
    }

    private Task HandleAsync(Message<string> message, CancellationToken token)
    {
        _handled.Enqueue(message.Value == "bad" ? throw new IOException() : message.Value);
        return Task.CompletedTask;
    }
}
