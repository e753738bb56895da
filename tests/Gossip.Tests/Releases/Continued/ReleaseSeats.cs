using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Tests.Releases;

/// <summary>
/// Starts instances in the shared database of a release. Seats 1 and 2 of "shop" are vacant, and
/// only seat 2 has the later orders. Seat 3 is held by an instance of "billing" that was killed.
/// </summary>
internal sealed class ReleaseSeats(string database, ReleaseClock clock)
{
    public const string Shop = "shop";
    public const string Billing = "billing";
    public const string Orders = "orders";
    public const string Invoices = "invoices";
    public const string Prices = "prices";
    public const string Reminders = "reminders";
    public const string Printer = "printer";

    private readonly ConcurrentDictionary<string, string> _states = new();

    public string Listen { get; init; } = "127.0.0.1:0";

    public static async Task<List<string>> ContinueAsync(string database)
    {
        // The server's clock decides which seat is taken, and deletes one that is a day old.
        var seats = new ReleaseSeats(database, new());
        await seats.QueryAsync(
            "UPDATE gossip_seats.seats SET used_at = now() - id * interval '1 hour'");

        await using var first = await seats.StartAsync(Shop);
        List<string> lines =
            [await seats.DescribeSeatAsync(first), .. await ContinueOrdersAsync(first)];

        await first.JoinAsync(new(Invoices));
        lines.AddRange(await DescribeTopicAsync(first, Invoices, "last invoice"));

        await using var second = await seats.StartAsync(Shop);
        lines.Add(await seats.DescribeSeatAsync(second));
        lines.Add($"the subscription continues with '{await ReadNamedAsync(second)}'");
        lines.Add(await seats.ContinueActorAsync(second, Orders, keepsState: true));

        await using var billing = await seats.StartAsync(Billing);
        lines.Add(await seats.DescribeSeatAsync(billing));
        lines.Add(await seats.ContinueActorAsync(billing, Invoices, keepsState: false));
        return lines;
    }

    /// <summary>Lets the group handle all stored orders, and returns those that it got.</summary>
    public static async Task<string> HandleOrdersAsync(GossipNode node)
    {
        const string Group = "mail";
        ConcurrentQueue<string> handled = [];
        await using var worker = await node.Groups.JoinAsync<string>(Orders, Group, (order, _) =>
        {
            handled.Enqueue(order.Value);
            return Task.CompletedTask;
        });
        await ReleaseHub.UntilAsync(
            "the group has handled the orders",
            () => !handled.IsEmpty && node.Groups.Find(Orders, Group) is { Lag: 0 });
        return string.Join(", ", handled.Order(StringComparer.Ordinal));
    }

    public static Task<PublishReceipt> PublishAsync(GossipNode node, string topic, string text) =>
        node.PublishAsync(topic, text, new() { MessageId = text.Replace(' ', '-') });

    public Task<GossipNode> StartAsync(string application) => GossipNode.StartAsync(
        new GossipOptions
        {
            SharedDatabase = database,
            Network = "fixture",
            ApplicationName = application,
            NodeName = application,
            Listen = Listen,
            Times = new() { AcksTimeout = ReleaseHub.Patience, StopTimeout = ReleaseHub.Patience },
        },
        NullLoggerFactory.Instance, clock, default);

    /// <summary>Lets the actor of a topic store an event, and waits until it has applied it.
    /// </summary>
    public async Task AddBonusAsync(GossipNode node, string topic, bool keepsState)
    {
        (await AttachAsync(node, topic, keepsState)).Tell(new Bonus(7));
        await ReleaseHub.UntilAsync(
            "the event is stored", () => _states[topic].Contains("Bonus = 7"));
    }

    private static async Task<List<string>> ContinueOrdersAsync(GossipNode node)
    {
        var retry = await PublishAsync(node, Orders, "only in seat 2");
        await PublishAsync(node, Orders, "new");
        var prices = await node.OpenLatestAsync<string>(Prices);
        var cursor = (await prices.GetAsync("cursor"))!.Value;
        return
        [
            $"a retry gets {retry.Id}",
            .. await DescribeTopicAsync(node, Orders, "new"),
            $"the group handles {await HandleOrdersAsync(node)}",
            $"the cursor reads {await ReleaseCursors.ReadAfterAsync(node, Orders, cursor, "new")}",
            $"tea costs {(await prices.GetAsync("tea"))?.Value}",
            $"the reminder was waiting: {await node.CancelDelayedAsync(Reminders, "reminder")}",
        ];
    }

    private static async Task<List<string>> DescribeTopicAsync(
        GossipNode node, string topic, string last) =>
        (await ReleaseHub.ReadUntilAsync(node, topic, last))
            .ConvertAll(message => $"{topic} has '{message.Value}' id={message.MessageId}");

    private static async Task<string> ReadNamedAsync(GossipNode node)
    {
        using var deadline = new CancellationTokenSource(ReleaseHub.Patience, TimeProvider.System);
        var orders =
            node.SubscribeAsync<string>(Orders, new() { Name = Printer }, deadline.Token);
        return (await orders.FirstAsync(deadline.Token)).Value;
    }

    /// <summary>Describes only what the actor's own event has changed, as others may arrive.
    /// </summary>
    private async Task<string> ContinueActorAsync(GossipNode node, string topic, bool keepsState)
    {
        await AttachAsync(node, topic, keepsState);
        return $"the actor of {topic} has {_states[topic].Split(',')[^1].Trim(' ', '}')}";
    }

    private async Task<IActorRef> AttachAsync(GossipNode node, string topic, bool keepsState)
    {
        var actor = await node.AttachAsync(
            new TopicName(topic), "tally",
            () => new ReleaseActor(keepsState, echoes: false, state => _states[topic] = state));
        await ReleaseHub.UntilAsync(
            $"the actor of {topic} has caught up",
            () => _states.ContainsKey(topic)
                && node.Actors() is [{ State: TopicActorState.Running, Lag: 0 }]);
        return actor;
    }

    private async Task<string> DescribeSeatAsync(GossipNode node)
    {
        var seat = await QueryAsync($"SELECT id FROM gossip_seats.seats WHERE did = '{node.Did}'");
        return $"{node.Options.ApplicationName} takes seat {seat} as {node.Did}";
    }

    private async Task<object?> QueryAsync(string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
