using OrderService.Orders;

namespace OrderService.Projections;

public sealed record OrderRow(string OrderId, string Customer, decimal Amount, bool IsCancelled);

/// <summary>The orders of all instances, in a database of this instance.</summary>
public sealed class OrderTable(string connectionString)
{
    private readonly Database _database = new(
        connectionString,
        """
        CREATE TABLE IF NOT EXISTS orders (
            id TEXT PRIMARY KEY, customer TEXT, amount TEXT, cancelled INTEGER DEFAULT 0)
        """);

    public Task AddIfAbsentAsync(OrderPlaced order, CancellationToken token) =>
        _database.ExecuteAsync(
            "INSERT OR IGNORE INTO orders (id, customer, amount) VALUES ($1, $2, $3)",
            [order.OrderId, order.Customer, order.Amount],
            token);

    public Task MarkCancelledAsync(string orderId, CancellationToken token) =>
        _database.ExecuteAsync("UPDATE orders SET cancelled = 1 WHERE id = $1", [orderId], token);

    public Task<List<OrderRow>> ListAsync(CancellationToken token = default) =>
        _database.QueryAsync(
            "SELECT id, customer, amount, cancelled FROM orders ORDER BY id",
            row => new OrderRow(
                row.GetString(0), row.GetString(1), row.GetDecimal(2), row.GetBoolean(3)),
            token);
}
