using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using static Gossip.Tests.Releases.ReleaseServices;

namespace Gossip.Tests.Releases;

/// <summary>Takes each seat of <see cref="ReleaseServices"/>, and describes what it has.</summary>
internal static class ReleaseServiceSeats
{
    public const string Printer = "printer";
    public const string LastOrder = "order 12";

    public static string RemindersOf(string application) => $"{application}-reminders";

    public static async Task<List<string>> ContinueAsync(string database)
    {
        var services = await OpenAsync(database);
        await using var shop1 = await services.StartAsync(ReleaseServices.Shop);
        await using var shop2 = await services.StartAsync(ReleaseServices.Shop);
        await using var billing1 = await services.StartAsync(Billing);
        await using var billing2 = await services.StartAsync(Billing);
        List<string> lines = [];
        foreach (var node in new[] { shop1, shop2, billing1, billing2 })
        {
            var seat = await services.QueryAsync(
                $"SELECT id FROM gossip_seats.seats WHERE did = '{node.Did}'");
            lines.Add($"{node.Options.ApplicationName} takes seat {seat} as {node.Did}");
            lines.AddRange(await DescribeOrdersAsync(node));
        }

        foreach (var node in new[] { shop1, billing1 })
        {
            lines.Add($"{node.Options.ApplicationName} continues");
            lines.Add($"  its group handles {await HandleOrdersAsync(node)}");
            lines.AddRange(await ContinueRemindersAsync(node));
        }

        return lines;
    }

    /// <summary>Returns the actor of the orders, and a function that reads its state.</summary>
    public static async Task<(IActorRef Actor, Func<string> State)> AttachAsync(GossipNode node)
    {
        var state = "";
        var actor = await node.AttachAsync(
            new TopicName(Orders), "tally",
            () => new ReleaseActor(true, echoes: false, now => Volatile.Write(ref state, now)));
        return (actor, () => Volatile.Read(ref state));
    }

    public static Task WaitForActorAsync(GossipNode node) => ReleaseHub.UntilAsync(
        "the actor has caught up",
        async () => (await node.TopicsAsync(default)).Single(topic => topic.Name.Value == Orders)
                is var orders
            && node.Actors() is [{ State: TopicActorState.Running } actor]
            && actor.Position == orders.Position);

    /// <summary>Lets the application's group handle all stored orders, and returns those it got.
    /// </summary>
    public static async Task<string> HandleOrdersAsync(GossipNode node)
    {
        var group = node.Options.ApplicationName!;
        ConcurrentQueue<string> handled = [];
        await using var worker = await node.Groups.JoinAsync<string>(Orders, group, (order, _) =>
        {
            handled.Enqueue(order.Value.TrimEnd());
            return Task.CompletedTask;
        });
        await ReleaseHub.UntilAsync(
            "the group has handled the orders",
            () => !handled.IsEmpty && node.Groups.Find(Orders, group) is { Lag: 0 });
        return string.Join(", ", handled.Order(StringComparer.Ordinal));
    }

    private static async Task<string[]> DescribeOrdersAsync(GossipNode node)
    {
        var orders = await ReleaseHub.ReadUntilAsync(node, Orders, LastOrder);
        using var deadline = new CancellationTokenSource(ReleaseHub.Patience, TimeProvider.System);
        var next = await node
            .SubscribeAsync<string>(Orders, new() { Name = Printer }, deadline.Token)
            .FirstAsync(deadline.Token);
        var (_, state) = await AttachAsync(node);
        await WaitForActorAsync(node);
        return
        [
            $"  it has {string.Join(", ", orders.Select(order => order.Value.TrimEnd()))}",
            $"  its subscription continues with {next.Value.TrimEnd()}",
            $"  its actor has {state()}",
        ];
    }

    private static async Task<string[]> ContinueRemindersAsync(GossipNode node)
    {
        var topic = RemindersOf(node.Options.ApplicationName!);
        var published = await ReleaseHub.ReadUntilAsync(node, topic, "due");
        return
        [
            .. published.Select(reminder => $"  it publishes {ReleaseHub.Describe(reminder)}"),
            $"  a later reminder was waiting: {await node.CancelDelayedAsync(topic, "later")}",
        ];
    }
}
