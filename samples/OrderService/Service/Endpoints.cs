using System.Data.Common;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Gossip.Actors;
using OrderService.Invoices;
using OrderService.Orders;
using OrderService.Projections;

namespace OrderService;

/// <summary>The HTTP API of the shop.</summary>
public static class Endpoints
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    public static void MapShop(this IEndpointRouteBuilder routes)
    {
        routes.MapPost("/orders", PlaceAsync);
        routes.MapPost("/orders/{id}/cancel", CancelAsync);
        routes.MapGet("/orders", (OrderTable table, CancellationToken token) =>
            table.ListAsync(token));
        routes.MapGet("/invoices", (InvoiceTable table, CancellationToken token) =>
            table.ListAsync(token));
        routes.MapGet("/sales", (IRequiredActor<Sales> sales, CancellationToken token) =>
            sales.ActorRef.Ask<SalesFigures>(new GetSales(), AskTimeout, token));
    }

    /// <summary>A parked projection and an unreachable actor or database are temporary.</summary>
    public static int StatusOf(Exception error) => error switch
    {
        GossipException or AskTimeoutException or DbException =>
            StatusCodes.Status503ServiceUnavailable,
        BadHttpRequestException bad => bad.StatusCode,
        _ => StatusCodes.Status500InternalServerError,
    };

    private static async Task<IResult> PlaceAsync(
        PlaceOrder order, IRequiredActor<OrderDesk> desk, CancellationToken token)
    {
        if (string.IsNullOrWhiteSpace(order.Customer) || order.Amount is <= 0 or > 1_000_000)
        {
            return Results.Problem(
                "An order needs a customer, and an amount above 0 and up to 1,000,000.",
                statusCode: StatusCodes.Status400BadRequest);
        }

        return Results.Ok(await desk.ActorRef.Ask<OrderPlaced>(order, AskTimeout, token));
    }

    /// <summary>Asks the instance that took the order, through the Akka cluster.</summary>
    private static async Task<IResult> CancelAsync(
        string id, ActorSystem system, CancellationToken token)
    {
        var owner = Cluster.Get(system).State.Members.FirstOrDefault(member =>
            member.Status == MemberStatus.Up && member.HasRole(OrderDesk.InstanceOf(id)));
        if (owner is null)
        {
            return Results.Problem(
                "The instance that took this order is not running.",
                statusCode: StatusCodes.Status503ServiceUnavailable);
        }

        var desk = system.ActorSelection($"{owner.Address}/user/{OrderDesk.Name}");
        var result = await desk.Ask<CancelResult>(new CancelOrder(id), AskTimeout, token);
        return result.IsKnown ? Results.NoContent() : Results.NotFound();
    }
}
