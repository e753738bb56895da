using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace LimitedService;

/// <summary>
/// Publishes large messages without awaiting them, while consumer groups work on a backlog in which
/// some messages keep failing.
/// </summary>
internal static class Flood
{
    private const int Backlog = 20_000;
    private const int FailsEvery = 500;
    private const int Publishes = 2000;

    public static async Task RunAsync(string directory, int groups)
    {
        var outOfMemory = 0;
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
            Interlocked.Add(ref outOfMemory, thrown.Exception is OutOfMemoryException ? 1 : 0);
        await using var node = await GossipNode.StartAsync(
            new() { DataDirectory = directory, Listen = null }, new(), NullLoggerFactory.Instance,
            TimeProvider.System);
        await node.PublishAsync("flood", "first");
        var working = groups == 0 ? Task.CompletedTask : await StartGroupsAsync(node, groups);

        List<Task> accepted = [];
        var refused = 0;
        while (accepted.Count + refused < Publishes || refused == 0)
        {
            var publish = node.PublishAsync("flood", new string('x', 250_000));
            if (publish.Exception?.InnerException
                is GossipException { Code: GossipErrorCodes.PublishesFull })
            {
                refused++;
            }
            else
            {
                accepted.Add(publish);
            }
        }

        // A refusal that came later than its call, or any other failure, ends the process here.
        await Task.WhenAll([.. accepted, working]);
        await node.PublishAsync("flood", "last");
        var stored = await node.SubscribeAsync<byte[]>("flood", new() { StopAtEnd = true })
            .CountAsync();
        Console.WriteLine($"Memory: {GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20} MiB");
        Console.WriteLine($"Accepted: {accepted.Count}, refused: {refused}");
        Console.WriteLine($"Missing: {accepted.Count + 2 - stored}");
        Console.WriteLine($"Out of memory: {outOfMemory}");
    }

    /// <summary>Returns a task that completes when all good messages are handled.</summary>
    private static async Task<Task> StartGroupsAsync(GossipNode node, int groups)
    {
        foreach (var numbers in Enumerable.Range(1, Backlog).Chunk(50))
        {
            await node.PublishManyAsync("orders", numbers.Select(number =>
                new string(number % FailsEvery == 0 ? '!' : 'x', 5000)));
        }

        var left = groups * (Backlog - (Backlog / FailsEvery));
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (var group = 0; group < groups; group++)
        {
            await node.Groups.JoinAsync<string>("orders", $"group-{group}", HandleAsync);
        }

        return done.Task;

        Task HandleAsync(Message<string> message, CancellationToken stop)
        {
            if (message.Value[0] == '!')
            {
                throw new TimeoutException("The payment provider does not answer.");
            }

            if (Interlocked.Decrement(ref left) == 0)
            {
                done.SetResult();
            }

            return Task.CompletedTask;
        }
    }
}
