using System.Data.Common;
using System.Security.Cryptography;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// The program that the trial kills. It places orders until it reads a line, handles them until its
/// input ends, and writes one word for each event.
/// </summary>
internal sealed class TrialInstance(ShopInstance app)
{
    public const string Command = "instance";

    public static async Task RunAsync(string[] settings)
    {
        var node = new GossipOptions
        {
            DataDirectory = settings[1],
            Listen = settings[2],
            Advertise = settings[3],
            Bootstrap = settings[4..],
        };
        var outbox = new DbOutboxOptions
        {
            LeaseDuration = TimeSpan.FromSeconds(1),
            HandoverTimeout = Timeout.InfiniteTimeSpan,
        };
        await using var app = await new ShopInstance(
            options => ShopContext.Configure(options, settings[0]), node, outbox).StartAsync();
        await new TrialInstance(app).RunAsync();
    }

    private static Task<string?> ReadLineAsync() =>
        Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning);

    private async Task RunAsync()
    {
        await JoinAsync("orders", "billing", (db, order) =>
        {
            db.Add(new Invoice { OrderId = order.Id });
            db.Publish("invoices", order);
        });
        await JoinAsync(
            "invoices", "mail", (db, order) => db.Add(new Letter { OrderId = order.Id }));

        var line = ReadLineAsync();
        while (!line.IsCompleted)
        {
            Console.WriteLine(await PlaceOrderAsync());
            await Task.Delay(TimeSpan.FromMilliseconds(40), TimeProvider.System);
        }

        Console.WriteLine("stopped");
        if (await ReadLineAsync() is not null)
        {
            await app.Node.Groups.WaitUntilIdleAsync("orders", "billing");
            await app.Node.Groups.WaitUntilIdleAsync("invoices", "mail");
            Console.WriteLine("idle");
            await ReadLineAsync();
        }
    }

    private async Task JoinAsync(string topic, string group, Action<ShopContext, Order> handle)
    {
        var options = new ConsumerGroupOptions
        {
            MaxConcurrency = 2,
            MaxAttempts = int.MaxValue,
            MaxRetryDelay = TimeSpan.FromSeconds(1),
            WorkerTimeout = TimeSpan.FromSeconds(2),
            JoinTimeout = TimeSpan.FromSeconds(1),
        };
        await app.Node.Groups.JoinAsync<Order>(topic, group, HandleAsync, options);

        async Task HandleAsync(Message<Order> message, CancellationToken stop)
        {
            await using var db = app.Open();
            if (!await db.HandleOnceAsync(group, message, () => handle(db, message.Value), stop))
            {
                Console.WriteLine("repeat");
            }
        }
    }

    private async Task<string> PlaceOrderAsync()
    {
        try
        {
            await using var db = app.Open();
            await using var transaction = await db.Database.BeginTransactionAsync();
            var customer = RandomNumberGenerator.GetInt32(20);
            var number = await db.Orders.CountAsync(order => order.Customer == customer);
            db.Publish("orders", db.Add(new Order { Customer = customer, Number = number }).Entity);
            await db.SaveChangesAsync();
            if (RandomNumberGenerator.GetInt32(5) == 0)
            {
                return "rollback";
            }

            await transaction.CommitAsync();
            return "commit";
        }
        catch (Exception e)
            when (e is DbException or DbUpdateException or InvalidOperationException)
        {
            return "failure";
        }
    }
}
