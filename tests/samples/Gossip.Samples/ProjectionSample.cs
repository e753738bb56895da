using System.Text;
using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Samples;

/// <summary>
/// Projects a topic into a table of PostgreSQL. The position is committed with the rows, so each
/// entry counts once, whenever the program ends. Run it again: it goes on where it was.
/// </summary>
public static class ProjectionSample
{
    private const string Tables = """
        CREATE TABLE IF NOT EXISTS sold(product text PRIMARY KEY, count int NOT NULL);
        CREATE TABLE IF NOT EXISTS projected AS SELECT 0::bigint AS position;
        SELECT position FROM projected;
        """;

    private const string Project = """
        WITH moved AS (UPDATE projected SET position = $1)
        INSERT INTO sold SELECT product, count(*) FROM unnest($2) AS product GROUP BY product
        ON CONFLICT(product) DO UPDATE SET count = sold.count + excluded.count
        """;

    public static Task RunAsync(TextWriter output, CancellationToken stop) =>
        Environment.GetEnvironmentVariable("SAMPLE_DATABASE") is { } database
            ? RunAsync(database, output, stop)
            : output.WriteLineAsync("needs PostgreSQL: SAMPLE_DATABASE='Host=…;Database=…'", stop);

    public static async Task RunAsync(string database, TextWriter output, CancellationToken stop)
    {
        await using var node = await GossipNode.StartAsync(
            new() { Listen = "127.0.0.1:0", Database = database, Topics = [Samples.Topic] },
            NullLoggerFactory.Instance, TimeProvider.System, stop);
        var receipts = await node.PublishAsync(
            Samples.Topic, [Samples.Text("tea"), Samples.Text("milk"), Samples.Text("tea")], stop);

        await using var tables = NpgsqlDataSource.Create(database);
        var after = (long)(await tables.CreateCommand(Tables).ExecuteScalarAsync(stop))!;
        await foreach (var delivered in node.SubscribeAsync(Samples.Topic, after, stop))
        {
            await using var project = tables.CreateCommand(Project);
            project.Parameters.AddWithValue(delivered.Position);
            project.Parameters.AddWithValue(
                delivered.Payloads.Select(p => Encoding.UTF8.GetString(p.Data.Span)).ToArray());
            await project.ExecuteNonQueryAsync(stop);
            if (delivered.Position >= receipts[0].Position)
            {
                break; // In earnest it goes on for ever.
            }
        }

        await using var tea = tables.CreateCommand("SELECT count FROM sold WHERE product = 'tea'");
        await output.WriteLineAsync($"{await tea.ExecuteScalarAsync(stop)} tea", stop);
    }
}
