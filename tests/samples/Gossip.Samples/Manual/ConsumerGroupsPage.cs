using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Samples.Manual.Groups;

/// <summary>The examples of docs/consumer-groups.md, cursors and patterns.</summary>
public static class ConsumerGroupsPage
{
    public static void Register(HostApplicationBuilder builder)
    {
        builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"))
            .AddMessage<OrderPlaced>("order-placed")
            .PartitionBy<OrderPlaced>(order => order.Customer)
            .WithConsumerGroup<Invoicer, OrderPlaced>("ordering/orders", group: "invoicing");
    }

    public static void RegisterWithOptions(GossipBuilder gossip)
    {
        gossip.WithConsumerGroup<Invoicer, OrderPlaced>("ordering/orders", "invoicing", new()
        {
            Start = StartAt.Now,
            MaxAttempts = 3,
            IsPermanentFailure = error => error is ArgumentException,
        });
    }

    public static void RegisterForEvents(GossipBuilder gossip)
    {
        gossip.WithEventHandler<Invoicer, OrderPlaced>("ordering/orders", group: "invoicing");
    }

    public static void RegisterForBatches(GossipBuilder gossip)
    {
        gossip.WithConsumerGroup<Indexer, OrderPlaced>("ordering/orders", "search", new()
        {
            MaxBatchSize = 500,
            MaxBatchWait = TimeSpan.FromSeconds(1),
        });
    }

    public static void RegisterMiddleware(GossipBuilder gossip)
    {
        gossip.UseMiddleware<TenantMiddleware>();
    }

    public static void RegisterPattern(GossipBuilder gossip)
    {
        gossip.WithConsumerGroup<Invoicer, OrderPlaced>("site/*@hub", "invoicing");
    }

    public static async Task ReadPatternAsync(
        IGossipSubscriber subscriber, string owner, CancellationToken token)
    {
        await foreach (var message in
            subscriber.SubscribeAsync<OrderPlaced>($"site/*@{owner}", token))
        {
            Console.WriteLine($"Order {message.Value.Id} from {message.Topic}");
        }
    }

    public static async Task<ConsumerGroupWorker> JoinLaterAsync(
        GossipNode node, IServiceProvider services, string topic)
    {
        var worker = await node.Groups.JoinAsync<OrderPlaced>(topic, "invoicing",
            async (message, token) =>
            {
                await using var scope = services.CreateAsyncScope();
                var invoicer = scope.ServiceProvider.GetRequiredService<Invoicer>();
                await invoicer.HandleAsync(message, token);
            });
        return worker;
    }

    public static async Task ResetAsync(GossipNode node, CancellationToken token)
    {
        await node.Groups.ResetAsync("ordering/orders", "invoicing", StartAt.Beginning, token);
    }

    public static async Task JoinFromNowAsync(
        GossipNode node, Invoicer invoicer, CancellationToken token)
    {
        await using var worker = await node.Groups.JoinAsync<OrderPlaced>(
            "ordering/orders", "invoicing", invoicer.HandleAsync, new() { Start = StartAt.Now },
            token);
    }

    public static async Task ReviewAsync(GossipNode node, CancellationToken token)
    {
        var letters = node.Groups.ReadDeadLettersAsync("ordering/orders", "invoicing", token);
        await foreach (var letter in letters)
        {
            if (letter.Error.StartsWith("TimeoutException", StringComparison.Ordinal))
            {
                await node.Groups.RetryDeadLetterAsync(
                    "ordering/orders", "invoicing", letter.Id, token);
            }
        }
    }

    public static async Task WaitInTestAsync(IServiceProvider services, CancellationToken token)
    {
        var node = services.GetRequiredService<GossipNode>();
        await node.Groups.WaitUntilIdleAsync("ordering/orders", "invoicing", token);
    }

    public static async Task ExportAsync(GossipNode node, IExport export, CancellationToken token)
    {
        var options = new ConsumerGroupOptions
        {
            WorkerName = Environment.MachineName,
            PinnedWorkers = ["shop-0", "shop-1", "shop-2"],
        };

        await using var worker =
            await node.Groups.JoinAsync("ordering/orders", "export", options, token);
        var batch = await worker.FetchAsync(100, wait: TimeSpan.FromSeconds(30), token);
        await export.WriteAsync(batch.Select(fetched => fetched.Message.Value), token);
        await worker.AcknowledgeAsync(batch.Select(fetched => fetched.Token), token);
    }

    public static async Task ProjectAsync(
        IGossipSubscriber subscriber, IOrderView view, CancellationToken token)
    {
        var options = new SubscribeOptions
        {
            Start = StartAt.After(await view.LoadCursorAsync(token)),
        };
        await foreach (var message in
            subscriber.SubscribeAsync<OrderPlaced>("ordering/orders", options, token))
        {
            await view.SaveAsync(message.Value, message.Cursor, token);
        }
    }
}

public sealed class CurrentTenant
{
    public string? Name { get; set; }
}

public sealed class TenantMiddleware(CurrentTenant tenant) : IMessageMiddleware
{
    public async Task InvokeAsync(MessageContext context, MessageDelegate next)
    {
        tenant.Name = context.Message.Headers.GetValueOrDefault("tenant")
            ?? throw new PermanentFailureException("The message names no tenant.");
        await next(context);
    }
}

public interface IOrderView
{
    Task<string?> LoadCursorAsync(CancellationToken cancellationToken);

    Task SaveAsync(OrderPlaced order, string cursor, CancellationToken cancellationToken);
}

public sealed record OrderPlaced(string Id, string Customer);

public interface IInvoices
{
    Task CreateIfAbsentAsync(string key, OrderPlaced order, CancellationToken cancellationToken);
}

public interface IExport
{
    Task WriteAsync(IEnumerable<ReadOnlyMemory<byte>> rows, CancellationToken cancellationToken);
}

public interface ISearchIndex
{
    Task PutAllAsync(IEnumerable<OrderPlaced> orders, CancellationToken cancellationToken);
}

public sealed class Indexer(ISearchIndex index) : IBatchHandler<OrderPlaced>
{
    public Task HandleAsync(
        IReadOnlyList<Message<OrderPlaced>> messages, CancellationToken cancellationToken) =>
        index.PutAllAsync(messages.Select(message => message.Value), cancellationToken);
}

public sealed class Invoicer(IInvoices invoices) : IMessageHandler<OrderPlaced>
{
    public Task HandleAsync(Message<OrderPlaced> message, CancellationToken cancellationToken) =>
        invoices.CreateIfAbsentAsync(message.IdempotencyKey, message.Value, cancellationToken);
}
