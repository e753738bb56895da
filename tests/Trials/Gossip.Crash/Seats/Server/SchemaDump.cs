using System.Diagnostics;
using System.Text;
using Gossip.Tests;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Crash;

/// <summary>A dump of Gossip's schema, which PostgreSQL's own programs make and restore.</summary>
internal sealed class SchemaDump(PostgresServer server, string path)
{
    public const string Schema = "gossip_seats";

    /// <summary>The delay in each direction, which lets instances meet every partial state.
    /// </summary>
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(5);

    private readonly NpgsqlConnectionStringBuilder _database = new(server.DefaultDatabase);

    private string[] Login => ["-U", _database.Username!, "-d", _database.Database!];

    public async Task CreateAsync() => ThrowIfFailed(
        await RunAsync("pg_dump", ["-h", _database.Host!, .. Login, "-Fc", "-n", Schema, "-f"]));

    /// <summary>Copies a whole database of the server into an empty one.</summary>
    public async Task CopyAsync(string original, string copy)
    {
        await CreateWholeAsync(original);
        await RestoreWholeAsync(copy);
    }

    public async Task CreateWholeAsync(string database) =>
        ThrowIfFailed(await RunAsync("pg_dump", [.. ConnectTo(database), "-Fc", "-f"]));

    public async Task RestoreWholeAsync(string database) =>
        ThrowIfFailed(await RunAsync("pg_restore", ConnectTo(database)));

    /// <summary>Restores it over a slow link, and returns the errors of pg_restore.</summary>
    /// <param name="options">Further options of pg_restore.</param>
    /// <param name="pauses">
    /// Each is awaited before the first statement that contains its text reaches the server.
    /// </param>
    public async Task<string?> RestoreAsync(
        string[] options, IEnumerable<(string Text, Func<Task> WorkAsync)> pauses)
    {
        Queue<(string Text, Func<Task> WorkAsync)> ahead = new(pauses);
        using var relay = new TcpRelay(() => new(server.Socket, PassAsync));
        string[] address = ["-h", $"{relay.Address.Address}", "-p", $"{relay.Address.Port}"];
        var (_, errors) = await RunAsync("pg_restore", [.. address, .. Login, .. options]);
        return errors is null && ahead.TryPeek(out var missed)
            ? throw new SeatTrialException($"the restore has no statement with '{missed.Text}'")
            : errors;

        async Task<bool> PassAsync(ReadOnlyMemory<byte> bytes, CancellationToken end)
        {
            await Task.Delay(Latency, TimeProvider.System, end);
            var sent = Encoding.UTF8.GetString(bytes.Span);
            if (ahead.TryPeek(out var next) && sent.Contains(next.Text, StringComparison.Ordinal))
            {
                await ahead.Dequeue().WorkAsync();
            }

            return true;
        }
    }

    /// <summary>Lists the tables that only one of two dumps has, or whose rows differ.</summary>
    public async Task<string[]> FindDifferencesAsync(SchemaDump other)
    {
        var rows = await ReadRowsAsync();
        rows.SymmetricExceptWith(await other.ReadRowsAsync());
        return [.. rows.Select(row => row.Table).Distinct()];
    }

    private static void ThrowIfFailed((string Output, string? Errors) result)
    {
        if (result.Errors is not null)
        {
            throw new SeatTrialException(result.Errors);
        }
    }

    private string[] ConnectTo(string database) =>
    [
        "-h", _database.Host!, "-U", _database.Username!,
        "-d", new NpgsqlConnectionStringBuilder(database).Database!,
    ];

    /// <summary>The line that ends the rows of a table is kept, so that an empty table counts.
    /// </summary>
    private async Task<HashSet<(string Table, string Row)>> ReadRowsAsync()
    {
        var result = await RunAsync("pg_restore", ["--data-only", "-f", "-"]);
        ThrowIfFailed(result);
        HashSet<(string, string)> rows = [];
        string? table = null;
        foreach (var line in result.Output.Split('\n'))
        {
            if (table is not null)
            {
                rows.Add((table, line));
                table = line == @"\." ? null : table;
            }
            else if (line.Split(' ') is ["COPY", var name, ..])
            {
                table = name;
            }
        }

        return rows;
    }

    /// <summary>The path of the dump is the last argument. Errors are null after a success.
    /// </summary>
    private async Task<(string Output, string? Errors)> RunAsync(string program, string[] arguments)
    {
        using var run = Process.Start(new ProcessStartInfo(
            Path.Combine(PostgresServer.Programs!, program), [.. arguments, path])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = Task.Run(run.StandardOutput.ReadToEndAsync);
        var errors = await run.StandardError.ReadToEndAsync();
        await run.WaitForExitAsync();
        return (await output, run.ExitCode == 0 ? null : errors.ReplaceLineEndings(" "));
    }
}
