using System.Diagnostics;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>Makes and restores the output of pg_dump.</summary>
internal static class PostgresDump
{
    public static Task SaveAsync(string connection, string dump, params string[] options) =>
        RunAsync("pg_dump", connection, [.. options, "--no-sync", "-f", dump]);

    public static Task LoadAsync(string connection, string dump) => RunAsync(
        "psql", connection, ["-X", "-q", "-v", "ON_ERROR_STOP=1", "-o", $"{dump}.out", "-f", dump]);

    private static async Task RunAsync(string program, string connection, string[] options)
    {
        var database = new NpgsqlConnectionStringBuilder(connection);
        string[] arguments =
            [.. options, "-h", database.Host!, "-U", database.Username!, database.Database!];
        using var run = Process.Start(
            new ProcessStartInfo(Path.Combine(PostgresServer.Programs!, program), arguments)
            {
                RedirectStandardError = true,
            })!;
        var errors = await run.StandardError.ReadToEndAsync();
        await run.WaitForExitAsync();
        if (run.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program}: {errors}");
        }
    }
}
