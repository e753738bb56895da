using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Entities.Testing;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;

namespace Gossip.Samples.Manual;

/// <summary>The examples of docs/entities.md.</summary>
public static class EntitiesPage
{
    public static async Task SendAsync(GossipNode node, TextWriter output, CancellationToken stop)
    {
        var carts = await node.AttachEntitiesAsync(new TopicName("shop"), new Cart(), stop);
        var cart = await carts.AskAsync<CartState>("customer-17", new Add("tea", 2), stop);

        var command = new EntityCommand("customer-17", new Add("milk", 1)) { CommandId = "req-42" };
        await carts.AskAsync<CartState>(command, stop);
        cart = await carts.AskAsync<CartState>(command, stop); // The retry adds nothing.

        await output.WriteLineAsync($"{cart.Lines.Count} lines in the cart", stop);
    }

    public static void Register(GossipBuilder gossip)
    {
        gossip.WithReplicatedEntity<Cart>("shop");
    }

    public static void CheckLaws()
    {
        EntityLaws.Check(
            node => new Cart(),
            CartCommand (random) => random.Next(3) == 0 ? new Clear() : new Add("tea", 1));
    }
}

public abstract record CartCommand;
public sealed record Add(string Product, int Count) : CartCommand;
public sealed record Clear : CartCommand;
public sealed record Show : CartCommand;

public abstract record CartEvent;

[EventName("added")]
public sealed record Added(string Product, int Count) : CartEvent;

[EventName("cleared")]
public sealed record Cleared : CartEvent;

public sealed record CartLine(EventId Id, string Product, int Count);
public sealed record CartState(ImmutableList<CartLine> Lines);

public class Cart : ReplicatedEntity<CartCommand, CartEvent, CartState>
{
    protected override CartState Empty { get; } = new([]);

    // Runs on the node that received the command. It can refuse, read a clock and use services.
    protected override Decision Decide(CartState state, CartCommand command) => command switch
    {
        Add { Count: > 0 } add => Store(new Added(add.Product, add.Count)),
        Clear => Store(new Cleared()),
        Show => Reply(state),
        _ => Refuse("Count must be above 0."),
    };

    // Runs on every node, for every event, in the same order. It must be a pure function.
    protected override CartState Apply(CartState state, CartEvent change, EventContext context) =>
        change switch
        {
            Added added => new(state.Lines.Add(new(context.Id, added.Product, added.Count))),
            Cleared => new(state.Lines.RemoveAll(line => context.Saw(line.Id))),
            _ => state,
        };
}

public interface IWarehouse
{
    Task ReserveAsync(string product, int count, string idempotencyKey, CancellationToken stop);
}

public sealed class ReservingCart(IWarehouse warehouse) : Cart
{
    protected override Task OnStoredAsync(
        StoredEvent<CartEvent, CartState> stored, CancellationToken stop) =>
        stored.Event is Added added
            ? warehouse.ReserveAsync(added.Product, added.Count, stored.Key, stop)
            : Task.CompletedTask;
}
