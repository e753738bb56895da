using System.Collections.Immutable;
using Gossip.Actors.Entities;

namespace Gossip.Samples;

/// <summary>
/// A shopping cart that every node may change. <see cref="Clear"/> removes what its node knew: what
/// was added elsewhere meanwhile stays. Two nodes may both check out; it is paid once.
/// </summary>
public sealed class Cart(IPayments? payments = null)
    : ReplicatedEntity<CartCommand, CartEvent, CartState>
{
    protected override CartState Empty { get; } = new([]);

    protected override Decision Decide(CartState state, CartCommand command) => command switch
    {
        Show => Reply(state),
        _ when state.IsCheckedOut => Refuse("The cart is checked out."),
        Add { Count: > 0 } add => Store(new Added(add.Product, add.Count)),
        Clear => Store(new Cleared()),
        CheckOut => Store(new CheckedOut($"{state}")),
        _ => Refuse("Count must be above 0."),
    };

    protected override CartState Apply(CartState state, CartEvent change, EventContext context) =>
        change switch
        {
            _ when state.IsCheckedOut => state,
            CheckedOut => state with { IsCheckedOut = true },
            Added added => new(state.Lines.Add(new(context.Id, added.Product, added.Count))),
            Cleared => new(state.Lines.RemoveAll(line => context.Saw(line.Id))),
            _ => state,
        };

    // The cart's id is the key, so the provider decides between two checkouts. For one without
    // such keys, let one node decide, as in the auction.
    protected override Task OnStoredAsync(
        StoredEvent<CartEvent, CartState> stored, CancellationToken stop) =>
        stored.Event is CheckedOut(var order) && payments is not null
            ? payments.ChargeAsync(stored.Id, order, stop)
            : Task.CompletedTask;
}

public interface IPayments
{
    /// <summary>Charges for an order, unless this idempotency key was charged before.</summary>
    Task ChargeAsync(string key, string order, CancellationToken stop);
}

public sealed record CartLine(EventId Id, string Product, int Count);

public sealed record CartState(ImmutableList<CartLine> Lines, bool IsCheckedOut = false)
{
    public override string ToString() => string.Join(", ", Lines
        .GroupBy(line => line.Product)
        .OrderBy(product => product.Key, StringComparer.Ordinal)
        .Select(product => $"{product.Sum(line => line.Count)} {product.Key}"));
}

public abstract record CartCommand;

public sealed record Add(string Product, int Count) : CartCommand;

public sealed record Clear : CartCommand;

public sealed record CheckOut : CartCommand;

public sealed record Show : CartCommand;

public abstract record CartEvent;

[EventName("added")]
public sealed record Added(string Product, int Count) : CartEvent;

[EventName("cleared")]
public sealed record Cleared : CartEvent;

[EventName("checked-out")]
public sealed record CheckedOut(string Order) : CartEvent;
