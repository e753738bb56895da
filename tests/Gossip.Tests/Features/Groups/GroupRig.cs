using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Runs workers of one consumer group on real nodes, and records what they do.</summary>
internal sealed class GroupRig(string topic = "news", string group = "invoicing")
{
    /// <summary>A slow machine is never taken for a dead worker.</summary>
    public static readonly ConsumerGroupOptions Options = new()
    {
        WorkerTimeout = TimeSpan.FromMinutes(1),
        LeaveTimeout = TimeSpan.FromMinutes(1),
        JoinTimeout = TimeSpan.Zero,
        RetryDelay = TimeSpan.FromMilliseconds(1),
    };

    public ConcurrentQueue<(string Worker, string Message)> Handled { get; } = new();

    public IEnumerable<string> Messages => Handled.Select(handled => handled.Message);

    /// <summary>Runs before a message is recorded.</summary>
    public Func<string, CancellationToken, Task> Before { get; set; } =
        (_, _) => Task.CompletedTask;

    public static Task UntilAsync(Func<bool> condition, Func<string> describe) =>
        Cluster.UntilAsync(() => Task.FromResult(condition()), describe);

    public static string[] Numbers(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(number => $"{number:0000}")];

    public Task<ConsumerGroupWorker> JoinAsync(
        GossipNode node, string name, ConsumerGroupOptions? options = null) =>
        node.Groups.JoinAsync<string>(
            topic,
            group,
            async (message, token) =>
            {
                await Before(message.Value, token);
                Handled.Enqueue((name, message.Value));
            },
            (options ?? Options) with { WorkerName = name });

    public Task PublishAsync(GossipNode node, params string[] messages) =>
        node.PublishManyAsync(topic, messages);

    public ConsumerGroupStatus? StatusOf(GossipNode node) => node.Groups.Find(topic, group);

    public Task UntilAsync(GossipNode node, Func<ConsumerGroupStatus, bool> condition) =>
        UntilAsync(
            () => StatusOf(node) is { } status && condition(status),
            () => $"{StatusOf(node)}: {string.Join(", ", StatusOf(node)?.Workers ?? [])}");

    /// <summary>Waits until so many workers have divided all buckets among them.</summary>
    public Task DividedAsync(GossipNode node, int workers) => UntilAsync(
        node,
        status => status.Workers.Count(worker => worker.Buckets > 0) == workers
            && status.Workers.Sum(worker => worker.Buckets) == 64);

    /// <summary>Waits for at least so many messages, and until no node shows any lag.</summary>
    public async Task FinishedAsync(int messages, params GossipNode[] nodes)
    {
        await UntilAsync(() => Handled.Count >= messages, () => $"{Handled.Count} were handled");
        foreach (var node in nodes)
        {
            await UntilAsync(node, status => status.Lag == 0);
        }
    }
}
