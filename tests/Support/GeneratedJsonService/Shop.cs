using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace GeneratedJsonService;

internal enum OrderState { Open, Paid }

internal sealed record Order(int Id, OrderState State);

/// <summary>The context does not list it.</summary>
internal sealed record Invoice(int OrderId);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(Order))]
internal sealed partial class ShopJson : JsonSerializerContext;

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddGossipTables();
}

internal sealed class Biller(ShopContext db) : IMessageHandler<Order>
{
    public Task HandleAsync(Message<Order> message, CancellationToken cancellationToken)
    {
        db.Publish("invoices", new Invoice(message.Value.Id));
        return Task.CompletedTask;
    }
}

/// <summary>Persists each order that it is sent, and replies with the sum of their ids.</summary>
internal sealed class Tally : TopicActor<Order>
{
    private int _sum;

    public Tally()
    {
        State(() => new Invoice(_sum), state => _sum = state.OrderId);
        ReceiveAsync<Order>(async order =>
        {
            await PersistAsync(order);
            Sender.Tell(_sum);
        });
    }

    protected override void OnEvent(object persisted) => _sum += ((Order)persisted).Id;

    protected override Task OnMessageAsync(Order message, CancellationToken stop) =>
        Task.CompletedTask;
}

[EventName("deposited")]
internal sealed record Deposited(int Amount);

internal sealed record Balance(int Amount);

internal sealed class Account : ReplicatedEntity<Deposited, Deposited, Balance>
{
    protected override Balance Empty { get; } = new(0);

    protected override Decision Decide(Balance state, Deposited command) => Store(command);

    protected override Balance Apply(Balance state, Deposited change, EventContext context) =>
        new(state.Amount + change.Amount);
}
