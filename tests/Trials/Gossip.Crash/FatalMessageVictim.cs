using System.Diagnostics;
using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>
/// A process whose handler kills it at one message, while the handlers of other messages are
/// running. It exits with 0 once its consumer group has finished the topic.
/// </summary>
public static class FatalMessageVictim
{
    /// <summary>The first argument of the process.</summary>
    public const string Verb = "fatal-message-victim";

    public const int MaxAttempts = 2;

    private const string Topic = "orders";
    private const string Group = "invoicing";
    private const string Fatal = "fatal";

    /// <summary>In the order of publishing. Each is its own partition key.</summary>
    public static IReadOnlyList<string> Messages { get; } = ["first", Fatal, "last"];

    /// <param name="directory">The node's data directory.</param>
    /// <param name="life">Counts the starts with this directory, from 0.</param>
    public static async Task<int> RunAsync(string directory, int life)
    {
        var options = new GossipOptions
        {
            DataDirectory = directory,
            Listen = null,
            Cluster = false,
        };
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, default);
        foreach (var text in life == 0 ? Messages : [])
        {
            await node.PublishAsync(Topic, text, new PublishOptions { PartitionKey = text });
        }

        var running = 0;
        var group = new ConsumerGroupOptions
        {
            MaxAttempts = MaxAttempts,
            JoinTimeout = TimeSpan.Zero,
            RetryDelay = TimeSpan.Zero,
        };
        await node.Groups.JoinAsync<string>(Topic, Group, HandleAsync, group);
        while (node.Groups.Find(Topic, Group) is not { Lag: 0, DeadLetters: > 0 })
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        }

        var letters = node.Groups.Find(Topic, Group)!.DeadLetterTopic;
        var letter = await node.SubscribeAsync<string>(letters).FirstAsync();
        Console.WriteLine($"dead letter {letter.Value}");
        return 0;

        // In the first two lives, the process dies only when all messages are running.
        async Task HandleAsync(Message<string> message, CancellationToken token)
        {
            var areAllRunning = Interlocked.Increment(ref running) == Messages.Count;
            if (life < 2 ? areAllRunning : message.Value == Fatal)
            {
                Process.GetCurrentProcess().Kill();
            }

            if (life < 2 || message.Value == Fatal)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, token);
            }

            Console.WriteLine($"handled {message.Value}");
        }
    }
}
