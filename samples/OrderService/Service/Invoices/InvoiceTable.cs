namespace OrderService.Invoices;

public sealed record Invoice(string OrderId, decimal Amount, string WrittenBy);

/// <summary>The invoices, in a database that all instances share.</summary>
public sealed class InvoiceTable(string connectionString)
{
    private readonly Database _database = new(
        connectionString,
        """
        CREATE TABLE IF NOT EXISTS invoices (
            order_id TEXT PRIMARY KEY, amount TEXT, written_by TEXT)
        """);

    public Task AddIfAbsentAsync(Invoice invoice, CancellationToken token) =>
        _database.ExecuteAsync(
            "INSERT OR IGNORE INTO invoices VALUES ($1, $2, $3)",
            [invoice.OrderId, invoice.Amount, invoice.WrittenBy],
            token);

    public Task<List<Invoice>> ListAsync(CancellationToken token = default) =>
        _database.QueryAsync(
            "SELECT order_id, amount, written_by FROM invoices ORDER BY order_id",
            row => new Invoice(row.GetString(0), row.GetDecimal(1), row.GetString(2)),
            token);
}
