using System.Diagnostics;
using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// A service whose handlers have the inbox. For each line of its input, it handles a backlog and
/// reports what that took. It is also compiled against the last release, in
/// tests/Releases/ReleaseService.
/// </summary>
internal sealed class InboxService(IServiceProvider services)
{
    public const string Command = "inbox-service";

    /// <summary>The topic whose handler calls <c>db.Publish</c>.</summary>
    public const string ThroughContext = "context";

    /// <summary>The topic whose handler calls <see cref="IGossipPublisher"/>.</summary>
    public const string ThroughPublisher = "publisher";

    private const string Outputs = "invoices";
    private const int Customers = 100;

    private TaskCompletionSource _done = new();
    private int _stepsLeft;

    /// <summary>With PostgreSQL, the node shares the database. With SQLite, it has a disk.
    /// </summary>
    public static async Task RunAsync(string database, string folder)
    {
        // SQLite blocks its callers, which would otherwise wait for new threads.
        ThreadPool.SetMinThreads(64, 64);
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop" });
        builder.Logging.SetMinimumLevel(LogLevel.Warning)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        var options = database.StartsWith("Host=", StringComparison.Ordinal)
            ? new GossipOptions { SharedDatabase = database }
            : new GossipOptions { DataDirectory = folder };
        builder.Services.AddSingleton<InboxService>()
            .AddDbContext<ShopContext>(db => ShopContext.Configure(db, database));
        builder.Services.AddGossipOutbox<ShopContext>();
        var gossip = builder.Services.AddGossip(options with { Listen = "127.0.0.1:0" })
            .AddMessage<Order>("order").PartitionBy<Order>(order => $"{order.Customer}")
            .UseMiddleware<Counter>().UseInbox<ShopContext, Handler>();
        gossip.WithConsumerGroup<Handler, Order>(ThroughContext, "shop");
        gossip.WithConsumerGroup<Handler, Order>(ThroughPublisher, "shop");
        gossip.WithConsumerGroup<Reader, Order>(Outputs, "shop");
        using var host = builder.Build();
        await host.StartAsync();
        while (Console.ReadLine()?.Split(' ') is [var topic, var count])
        {
            await host.Services.GetRequiredService<InboxService>()
                .MeasureAsync(topic, int.Parse(count, CultureInfo.InvariantCulture));
        }

        await host.StopAsync();
    }

    /// <summary>
    /// The time ends when all handlers have committed and all outputs have arrived. The CPU time
    /// also includes deleting the rows, for which the relay waits up to a second with SQLite.
    /// </summary>
    private async Task MeasureAsync(string topic, int count)
    {
        (_done, _stepsLeft) = (new(TaskCreationOptions.RunContinuationsAsynchronously), 2 * count);
        var (cpu, watch) = (Environment.CpuUsage.TotalTime, Stopwatch.StartNew());
        await services.GetRequiredService<IGossipPublisher>().PublishManyAsync(
            topic, Enumerable.Range(0, count).Select(i => new Order { Customer = i % Customers }));
        await _done.Task.WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System);
        var elapsed = watch.Elapsed;
        await using var scope = services.CreateAsyncScope();
        while (await scope.ServiceProvider.GetRequiredService<ShopContext>().Outbox.AnyAsync())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }

        Console.WriteLine($"{elapsed.Ticks} {(Environment.CpuUsage.TotalTime - cpu).Ticks}");
    }

    /// <summary>Counts the inputs and the outputs that were handled.</summary>
    private sealed class Counter(InboxService service) : IMessageMiddleware
    {
        public async Task InvokeAsync(MessageContext context, MessageDelegate next)
        {
            await next(context);
            if (Interlocked.Decrement(ref service._stepsLeft) == 0)
            {
                service._done.SetResult();
            }
        }
    }

    private sealed class Handler(ShopContext db, IGossipPublisher publisher)
        : IMessageHandler<Order>
    {
        public async Task HandleAsync(Message<Order> message, CancellationToken cancellationToken)
        {
            db.Invoices.Add(new() { OrderId = message.Value.Id });
            if (message.Topic == ThroughContext)
            {
                db.Publish(Outputs, message.Value);
            }
            else
            {
                await publisher.PublishAsync(Outputs, message.Value, null, cancellationToken);
            }
        }
    }

    private sealed class Reader : IMessageHandler<Order>
    {
        public Task HandleAsync(Message<Order> message, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
