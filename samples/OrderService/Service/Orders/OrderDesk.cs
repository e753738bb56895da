using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace OrderService.Orders;

public sealed record PlaceOrder(string Customer, decimal Amount);

public sealed record CancelOrder(string OrderId);

public sealed record CancelResult(bool IsKnown);

/// <summary>
/// Takes the orders of one instance, and decides whether they can be cancelled. It is an ordinary
/// persistent actor: it only stores tagged events, and the outbox publishes them.
/// </summary>
public sealed class OrderDesk : ReceivePersistentActor
{
    public const string Name = "order-desk";
    public const string Tag = "order";

    private readonly Dictionary<string, OrderEvent> _lastEvents = [];

    public OrderDesk(string instance)
    {
        Recover<OrderEvent>(Apply);
        Command<PlaceOrder>(order =>
        {
            var id = $"{instance}-{LastSequenceNr + 1}";
            var placed = new OrderPlaced(id, order.Customer, order.Amount);
            Store(placed, reply: placed);
        });
        Command<CancelOrder>(cancel =>
        {
            var last = _lastEvents.GetValueOrDefault(cancel.OrderId);
            var result = new CancelResult(IsKnown: last is not null);
            if (last is OrderPlaced placed)
            {
                Store(new OrderCancelled(placed.OrderId, placed.Amount), result);
            }
            else
            {
                Sender.Tell(result);
            }
        });
    }

    public override string PersistenceId => Name;

    /// <summary>A persistent actor stops when its journal fails, so start it again.</summary>
    public static Props Supervised(string instance) => BackoffSupervisor.Props(Backoff.OnStop(
        Props.Create(() => new OrderDesk(instance)),
        childName: "desk",
        minBackoff: TimeSpan.FromSeconds(1),
        maxBackoff: TimeSpan.FromSeconds(10),
        randomFactor: 0.2,
        maxNrOfRetries: -1));

    /// <summary>Returns the name of the instance that took an order.</summary>
    public static string InstanceOf(string orderId) =>
        orderId[..Math.Max(0, orderId.LastIndexOf('-'))];

    private void Store(OrderEvent change, object reply) => Persist(new Tagged(change, [Tag]), _ =>
    {
        Apply(change);
        Sender.Tell(reply);
    });

    private void Apply(OrderEvent change) => _lastEvents[change.OrderId] = change;
}
