using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace OrderService;

/// <summary>
/// Runs SQL on a SQLite database. The schema is created on first use, so that the service can start
/// while the database is unavailable.
/// </summary>
public sealed class Database(string connectionString, string schema)
{
    private volatile bool _hasSchema;

    /// <summary>Runs a statement whose parameters are named $1, $2 and so on.</summary>
    public async Task ExecuteAsync(string sql, object[] values, CancellationToken token)
    {
        await using var connection = new SqliteConnection(connectionString);
        await OpenAsync(connection, token);
        await using var command = new SqliteCommand(sql, connection);
        command.Parameters.AddRange(values.Select((v, i) => new SqliteParameter($"${i + 1}", v)));
        await command.ExecuteNonQueryAsync(token);
    }

    public async Task<List<T>> QueryAsync<T>(
        string sql, Func<DbDataReader, T> read, CancellationToken token)
    {
        await using var connection = new SqliteConnection(connectionString);
        await OpenAsync(connection, token);
        await using var command = new SqliteCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync(token);
        var rows = new List<T>();
        while (await reader.ReadAsync(token))
        {
            rows.Add(read(reader));
        }

        return rows;
    }

    private async Task OpenAsync(SqliteConnection connection, CancellationToken token)
    {
        await connection.OpenAsync(token);
        if (!_hasSchema)
        {
            await using var command = new SqliteCommand(schema, connection);
            await command.ExecuteNonQueryAsync(token);
            _hasSchema = true;
        }
    }
}
