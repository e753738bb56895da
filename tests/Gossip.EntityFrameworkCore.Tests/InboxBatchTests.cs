using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore.Tests;

[Slow]
[Row("G59")]
public sealed class InboxBatchTests(PostgresServer server) : DatabaseTests(server)
{
    private const string Topic = "sales", Group = "billing";

    private static readonly ConsumerGroupOptions Options = new()
    {
        JoinTimeout = TimeSpan.Zero,
        MaxConcurrency = 1,
        MaxBatchSize = 500,
    };

    private readonly Script _script = new();

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_failed_batch_leaves_nothing_and_its_good_messages_take_effect_once(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var app = await StartAsync(shop);
        _script.After = numbers => numbers.Contains(77)
            ? throw new PermanentFailureException("No such product.")
            : Task.CompletedTask;

        await HandleAsync(app, ..300);

        int[] good = [.. Enumerable.Range(0, 300).Except([77])];
        Assert.Equal(300, _script.Passes.First().Length);
        await AssertBilledAsync(shop, good);
        await AssertPublishedAsync(app, [.. good.Select(number => $"{number}")]);
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task A_batch_has_no_message_that_a_handler_of_single_messages_has_recorded(
        Provider provider)
    {
        await using var shop = await CreateShopAsync(provider);
        var single = await StartAsync(shop, gossip => gossip
            .WithConsumerGroup<SingleBiller, string>(Topic, Group, Options));
        await HandleAsync(single, 2..4);
        _script.Passes.Clear();

        await HandleAsync(await StartAsync(shop), ..6);
        await HandleAsync(single, 4..7);

        Assert.Equal([[0, 1, 4, 5], [6]], _script.Passes);
        await AssertBilledAsync(shop, Enumerable.Range(0, 7));
    }

    [Fact]
    public async Task Only_the_first_of_two_copies_in_a_batch_is_new()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await using var db = (await shop.StartAsync()).Open();
        List<int> fresh = [];

        await new InboxTransaction(db, Group, [["b"], ["a", "old"], ["b"], ["a", "other"], ["c"]])
            .RunAsync(indexes => Task.FromResult(fresh = indexes), default);

        Assert.Equal([0, 1, 4], fresh);
    }

    [Fact]
    public async Task What_middleware_changes_for_a_repeat_is_not_saved_again()
    {
        await using var shop = await CreateShopAsync(Provider.Sqlite);
        await HandleAsync(await StartAsync(shop, Register), 2..4);

        await HandleAsync(await StartAsync(shop, Register), ..8);

        await using var db = shop.Open();
        Assert.Equal(8, await db.Letters.CountAsync());
        await AssertBilledAsync(shop, Enumerable.Range(0, 8));

        static void Register(GossipBuilder gossip) => gossip.UseMiddleware<Auditing>()
            .WithConsumerGroup<Biller, string>(Topic, Group, Options);
    }

    [Fact]
    public async Task A_worker_that_loses_the_race_for_some_messages_handles_the_others()
    {
        await using var shop = await CreateShopAsync(Provider.Postgres);
        var (one, other) = (await StartAsync(shop), await StartAsync(shop));
        var second = Task.CompletedTask;
        _script.After = async _ =>
        {
            _script.After = _ => Task.CompletedTask;
            second = HandleAsync(other, 100..400);
            await WaitForBlockedStatementAsync(shop);
        };

        await HandleAsync(one, ..300);
        await second;

        await AssertBilledAsync(shop, Enumerable.Range(0, 400));
        Assert.Equal(400, _script.Passes.Sum(pass => pass.Length));
    }

    /// <summary>Without one order, the second would lock "z" and then wait for "a".</summary>
    [Fact]
    public async Task Overlapping_batches_in_opposite_orders_do_not_deadlock()
    {
        await using var shop = await CreateShopAsync(Provider.Postgres);
        var app = await shop.StartAsync();
        await using var first = app.Open();
        await using var second = app.Open();
        Task<bool> waiting = null!;

        await new InboxTransaction(first, Group, [["a"]]).RunAsync(
            async _ =>
            {
                waiting = new InboxTransaction(second, Group, [["z"], ["a"]])
                    .RunAsync(_ => Task.CompletedTask, default);
                await WaitForBlockedStatementAsync(shop);
                await first.InsertAsync(
                    new InboxRecord { Consumer = Group, IdempotencyKey = "z" }, default);
            },
            default);

        Assert.False(await waiting);
    }

    /// <summary>With their ids, the messages of separate nodes are copies of each other.</summary>
    private static async Task HandleAsync(ShopInstance app, Range numbers)
    {
        await app.Node.PublishBatchAsync(Topic,
            from number in Enumerable.Range(0, numbers.End.Value).Skip(numbers.Start.Value)
            select OutgoingMessage.Of($"{number}") with
            {
                MessageId = $"sale-{number}",
                PartitionKey = "shop",
            });
        await app.Node.Groups.WaitUntilIdleAsync(Topic, Group);
    }

    private static async Task AssertBilledAsync(Shop shop, IEnumerable<int> numbers)
    {
        await using var db = shop.Open();
        Assert.Equal(numbers, await db.Orders.Select(order => order.Number).Order().ToListAsync());
        Assert.Equal(numbers.Count(), await db.Set<InboxRecord>().CountAsync());
    }

    private Task<ShopInstance> StartAsync(Shop shop, Action<GossipBuilder>? register = null)
    {
        var app = shop.Add(services: all => all.AddSingleton(_script));
        register ??= gossip => gossip.WithConsumerGroup<Biller, string>(Topic, Group, Options);
        register(app.Registrations.UseInbox<ShopContext>());
        return app.StartAsync();
    }

    internal sealed class Script
    {
        public ConcurrentQueue<int[]> Passes { get; } = new();

        public Func<int[], Task> After { get; set; } = _ => Task.CompletedTask;
    }

    internal sealed class Biller(ShopContext db, IGossipPublisher publisher, Script script)
        : IBatchHandler<string>
    {
        public async Task HandleAsync(
            IReadOnlyList<Message<string>> messages, CancellationToken cancellationToken)
        {
            int[] numbers = [.. messages.Select(message => int.Parse(message.Value, null))];
            script.Passes.Enqueue(numbers);
            foreach (var number in numbers)
            {
                // No unique index stops a second row, so only the inbox prevents it.
                db.Orders.Add(new() { Customer = script.Passes.Count, Number = number });
                await publisher.PublishAsync("orders", $"{number}", SameKey, cancellationToken);
            }

            await db.SaveChangesAsync(cancellationToken);
            await script.After(numbers);
        }
    }

    internal sealed class SingleBiller(ShopContext db, IGossipPublisher publisher, Script script)
        : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            new Biller(db, publisher, script).HandleAsync([message], cancellationToken);
    }

    internal sealed class Auditing(ShopContext db) : IMessageMiddleware
    {
        public Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            db.Letters.AddRange(context.Messages.Select(_ => new Letter()));
            return next(context);
        }
    }
}
